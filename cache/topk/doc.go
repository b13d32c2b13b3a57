// Package topk implements Top-K lists and the TOPK.* commands. It uses RedisBloom's hash functions, tie-breaking and
// RDB format, so a list gives the same answers after it moves between the two.
//
// Items are counted in a table of cells, with one cell for an item in each row. A cell counts only the item whose
// fingerprint it holds. Any other item may lower that count, with a probability that falls exponentially as the count
// rises, and takes over the cell at 0 (Gong et al., "HeavyKeeper", 2018). The random numbers come from the call's seed.
// A min-heap holds the k items with the highest estimates.
//
// A value has this form, with little-endian numbers:
//
//	+--------+================+===================+===============+=======+
//	| header | cells (8 each) | entries (16 each) | tags (1 each) | names |
//	+--------+================+===================+===============+=======+
//
// A cell is a fingerprint and a count. A heap entry also has the offset and length of its item's name. An entry's tag
// is one byte of its fingerprint, so that bytes.IndexByte can search the heap.
//
// Resizing a value copies it, so the area for names has spare room. A new name is appended there, and the area is
// repacked when it is full. RDB files don't record that layout, so snapshots store the value itself.
package topk
