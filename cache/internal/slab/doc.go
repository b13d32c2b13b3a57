// Package slab is a slab allocator for pointer-free memory, which the garbage collector doesn't have to scan. An
// [Allocator] stores records of up to [MaxCell] bytes in fixed-size cells. Bytes 4 to 7 of a record must not all be
// 0xff.
//
// Cell sizes grow in steps of 8 bytes from 16 to 128, and then in eight steps per doubling, so a cell above 128 bytes
// is at most 1/8 larger than its record. All cells of one size form a class. A class starts with a 4 KiB chunk, or a
// larger one if a cell needs it. Each new chunk is about as large as all the earlier ones together, up to 256 KiB or
// 1,024 cells, so a growing class at most roughly doubles its memory. A large chunk may be a few pages shorter if that
// wastes less at its end.
//
// A [Ref] has 22 bits for the chunk and 10 for the cell. It counts cells rather than bytes, and a class that reaches
// 256 MiB gets chunks of up to 1 MiB. So 32 bits can address up to four billion cells or 4 TiB, whichever is reached
// first.
//
// The classes described so far are called regular. Once a regular class with cells above 128 bytes reaches 256 KiB
// (4 MiB under maxmemory), it gets up to four fitted classes. Their cells have the sizes of the records that arrive
// next, rounded up to 8 bytes. That way many records of one size waste almost nothing, while a small cache has few
// classes. A fitted class grows by about an eighth at a time. When it is nearly empty, its records move back to the
// regular class.
//
//	chunk  | cell | cell | cell | ... | never used yet |
//
//	free   +-----------------+------------+-----+
//	cell   | next, index + 1 | freeMark   | ... |
//	       +-----------------+------------+-----+
//	         4 bytes           4 bytes
//
// Fragmentation is bounded. The end of a full chunk wastes less than one cell. An empty chunk is removed from its class
// immediately, except that a regular class may keep a small one. If fewer than two thirds of a class's cells are in
// use, each released cell triggers moving up to two records out of a sparse chunk (the victim) until that chunk is
// empty; see evacuate. Regular classes smaller than 512 KiB are exempt.
//
// If maxmemory is set, those numbers are seven eighths, eight records and 64 KiB, and a new chunk is about an eighth
// the size of all the earlier ones together. The first chunks for cells larger than 1 KiB then hold one cell each, and
// later ones are preferably whole pages. A small share of maxmemory lowers these sizes further; see
// [Allocator.SetShare].
//
// Records move only during Settle and Compact, and a released cell is not reused before Settle or FreeReleased. A
// command can therefore keep using its references and slices until one of those three methods is called.
package slab
