// Package bloom implements Bloom filters and the BF.* commands. It uses RedisBloom's hash function and serialization
// formats, so a filter gives the same answers after it moves between the two.
//
// A filter is a chain of layers. An item is added to the last layer, and is present if all of the item's bits are set
// in some layer. When the last layer of a scaling filter is full, a larger one with half the error rate is added. The
// first layer has half the filter's rate, so the rates of all layers sum to less than the filter's (Almeida et al.,
// "Scalable Bloom Filters", 2007). A non-scaling filter is created with a single layer that has the full rate.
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
// Most commands read and change single bytes of the value, so a change during a snapshot copies only a piece of a large
// filter. Layer descriptions are validated once, when they arrive through RESTORE, an RDB file or BF.LOADCHUNK, and are
// trusted from then on.
//
// A layer must have the same size on all replicas, so the package computes it with its own portable logarithm.
package bloom
