// Package slab is memory without pointers, which the garbage collector need not scan. An [Allocator] holds records of up to [MaxCell] bytes
// in cells of fixed sizes. The bytes 4 to 7 of a record must not all be 0xff.
//
// Cell sizes grow in steps of 8 bytes up to 128, then in eight steps for each doubling. So a cell is at most 1/8
// larger than its record. All cells of a size form a class. A class starts with a chunk of 4 KiB. Each further
// chunk is about as large as all before it, up to 256 KiB or 1,024 cells, so a class never allocates more than twice
// the memory that it has needed. A large chunk has the number of pages that leaves least unused at its end.
//
// A [Ref] has 22 bits for the chunk and 10 for the cell. It counts cells and not bytes, and a class of 256 MiB gets
// chunks of up to 1 MiB. So 32 bits suffice for four billion cells, of which one above 1 KiB counts once for each KiB.
//
// These are the regular classes. Once one has 256 KiB, or 4 MiB under maxmemory, it gets up to four fitted classes,
// whose cells have the exact sizes of records that arrive then. So many records of one size waste nothing, and a small
// cache keeps few classes. A fitted class grows by eighths. Its last records return to the regular class.
//
//	chunk  | cell | cell | cell | ... | never used yet |
//
//	free   +-----------------+------------+-----+
//	cell   | next, index + 1 | freeMark   | ... |
//	       +-----------------+------------+-----+
//	         4 bytes           4 bytes, where a record has the length of its value
//
// Fragmentation is limited. Within a cell it is at most 1/8. At the end of a full chunk it is less than a cell.
// An empty chunk leaves its class at once. If less than two
// thirds of a class's cells are in use, each released cell pays for moving two records out of a sparsely used chunk
// (the victim), until that chunk is empty: see evacuate. Regular classes of less than 512 KiB are exempt. If maxmemory is
// set, the limits are seven eighths and 64 KiB, and a new chunk has an eighth of the size of all before it.
// The first chunks for cells above 1 KiB then have one cell each, and the next ones whole pages. A small share of
// maxmemory lowers these sizes further: see [Allocator.SetShare].
//
// While a command runs, no record moves and no released cell is reused. So all references and slices that the
// command holds stay valid. Released cells wait in a list until Settle frees them after the command.
package slab
