// Package vectorset implements Redis's vector sets: named vectors with optional JSON attributes, which VSIM searches by
// cosine similarity.
//
// # Layout
//
// The elements occupy the slots 0 to n-1. Removing one moves the last element into its slot, so there are no holes. A
// value is a map with these entries, in this order. Numbers are little-endian.
//
//	key                     name   value
//	the name's first bits   name   slot (4)                                     one per element, so its rank is the name's
//	elementKeys + slot             length of the name (varint), name, attributes
//	rowKeys + row                  float32s                                     only for a projection loaded from a file
//	pageKeys + page                records: norm (4), range (4), components     see header.pageLength
//	module.HeadKey                 see header
//
// A record is the only copy of its vector. Pages keep the tree that a search descends small enough for the CPU's cache,
// and let a scan read memory in sequence.
//
// # Searches
//
// A large set has an index from package vector as its derived state. The index depends on the order of past writes, so
// approximate results may differ between replicas, and it is rebuilt in the background after a load. A search compares
// the query with every slot that the index doesn't cover yet. Small sets and logged scripts use only that plain scan,
// whose result depends only on the contents: distances have the same bits on all CPUs, and ties are broken by name.
//
// There is no graph, except in files for Redis: see package graph. M only limits VLINKS, and the options CAS,
// NOTHREAD and the EF of VADD have no effect.
package vectorset
