// Package array implements the arrays of Redis 8.8. An array maps indexes from 0 to 2^64 - 2 to strings, and has a
// cursor for ARINSERT and ARRING.
//
// # Layout
//
// A value is a [module.MapType] with three kinds of entries. They are a stored format, and their bytes depend only on
// the array's content. Numbers are little-endian.
//
//	key                name       value
//	index / 32                    a chunk: the elements of 32 consecutive indexes, of which at least one is set
//	2^59 + index / 2   index % 2  the text of a long element, which has more than 64 bytes
//	head                          | elements (8) | highest index + 1 (8) | next index (8) | bytes of long elements (8) |
//
// A chunk has a bit for each index that is set. If all its elements are integers in their usual notation, it stores
// them in two's complement, in the fewest bytes that hold them all. Otherwise it stores texts:
//
//	integers  | width, 1 to 8 (1) | bits (4) | integer (width) | ... |
//	texts     | 0 (1)             | bits (4) | length (1) | ... | text | ... |
//
// A long element has the length 255, and no text in the chunk. So a chunk takes at most about 2 KiB, and the time for
// a write does not depend on the neighboring elements.
package array
