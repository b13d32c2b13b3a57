// Package bloom implements Bloom filters and the BF.* commands. It uses RedisBloom's hash function and serialization
// formats, so a filter gives the same answers after it moves between the two.
//
// A filter is a chain of layers. An item is added to the last layer, and is present if any layer has all its bits. When
// the last layer is full, a larger one with half the error rate follows. The first has half the rate of the filter, so
// the rates of all layers sum to less than that (Almeida et al., "Scalable Bloom Filters", 2007).
//
// A value has this form, with little-endian numbers:
//
//	+-------------+---------------+------------+======+------------+======+
//	| options (4) | expansion (4) | layer (53) | bits | layer (53) | bits | ...
//	+-------------+---------------+------------+======+------------+======+
//
// The 53-byte layer description is the same as in BF.SCANDUMP (see [layer]). Bit n of a layer is bit n%8 of its byte
// n/8.
//
// Commands read and change single bytes of the value, so a change during a snapshot copies only a piece of a large
// filter. Layer descriptions are validated once, when they arrive through RESTORE, an RDB file or BF.LOADCHUNK, and are
// trusted from then on.
//
// A layer must have the same size on all replicas, so the package computes it with its own portable logarithm.
package bloom
