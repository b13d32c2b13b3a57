// Package bloom implements Bloom filters and the commands BF.*, with the hash function and the dumps of RedisBloom.
// So a filter that moves between the two gives the same answers.
//
// A filter is a chain of layers. An item is added to the last layer, and is present if any layer has all its bits. When the last
// layer is full, a larger one with half the error rate follows. The first has half the rate of the filter, so the rates of all
// layers sum to less than that (Almeida and others, "Scalable Bloom Filters", 2007).
//
// A value has this form, with little-endian numbers:
//
//	+-------------+---------------+------------+======+------------+======+
//	| options (4) | expansion (4) | layer (53) | bits | layer (53) | bits | ...
//	+-------------+---------------+------------+======+------------+======+
//
// The 53 bytes are those of BF.SCANDUMP: see [layer]. Bit n of a layer is bit n%8 of its byte n/8.
//
// Commands read and change single bytes of the value, so a change during a dump copies only a piece of a large filter. The
// descriptions of layers are checked once, when they enter by RESTORE, a dump or BF.LOADCHUNK, and are trusted from then on.
//
// The size of a layer must be equal on all replicas, so it is computed with a logarithm of this package.
package bloom
