// Package slab is a slab allocator for pointer-free memory, which the garbage collector doesn't have to scan. An
// [Allocator] stores records of up to [MaxCell] bytes in fixed-size cells. Bytes 4 to 7 of a record must not all be
// 0xff.
//
// Cell sizes grow in steps of 8 bytes up to 128, and then in eight steps per doubling, so a cell is at most 1/8 larger
// than its record. All cells of one size form a class. A class starts with a 4 KiB chunk. Each new chunk is about as
// large as all the earlier ones together, up to 256 KiB or 1,024 cells, so a class never allocates more than twice the
// memory that it has needed. A large chunk gets the number of pages that wastes the least at its end.
//
// A [Ref] has 22 bits for the chunk and 10 for the cell. It counts cells rather than bytes, and a class that reaches
// 256 MiB gets chunks of up to 1 MiB. So 32 bits are enough for four billion cells, where a cell larger than 1 KiB
// counts once per KiB.
//
// Those are the regular classes. Once a regular class reaches 256 KiB (4 MiB under maxmemory), it gets up to four
// fitted classes, whose cells have the exact sizes of the records that arrive next. That way a large number of
// same-sized records waste nothing, while a small cache has few classes. A fitted class grows by an eighth at a time.
// Its last few records move back to the regular class.
//
//	chunk  | cell | cell | cell | ... | never used yet |
//
//	free   +-----------------+------------+-----+
//	cell   | next, index + 1 | freeMark   | ... |
//	       +-----------------+------------+-----+
//	         4 bytes           4 bytes, where a record has the length of its value
//
// Fragmentation is bounded. Within a cell it is at most 1/8, and at the end of a full chunk it is less than one cell.
// An empty chunk is removed from its class immediately. If fewer than two thirds of a class's cells are in use, each
// released cell pays for moving two records out of a sparse chunk (the victim) until that chunk is empty; see evacuate.
// Regular classes smaller than 512 KiB are exempt. If maxmemory is set, the thresholds are seven eighths and 64 KiB,
// and a new chunk is an eighth the size of all the earlier ones together. The first chunks for cells larger than 1 KiB
// then hold one cell each, and later ones are whole pages. A small share of maxmemory lowers these sizes further; see
// [Allocator.SetShare].
//
// While a command runs, no record moves and no released cell is reused, so all references and slices that the command
// holds stay valid. Released cells wait in a list until Settle frees them after the command.
package slab
