// Package dictsnapshot defines the format of compressed values in snapshots. A node writes and loads them exactly as
// they are in memory, so it doesn't have to recompress them. With save-compressed, dump.rdb uses this format too.
// Backups never do.
//
// # Format
//
// A snapshot is an RDB file. A compressed value is an item of type rdb.TypeStored, which has a checksum. A large
// container may begin with rdb.TypeStoredPart items for the same key. Each item's value consists of a head and a body:
//
//	head        | Version (1) | number of pieces | reference | reference | ...       one for each piece
//	reference   | 0 |                                    the piece has no dictionary
//	            | n |                                    it has the nth dictionary of the file
//	            | n | length | dictionary |              the same, at the first use of that dictionary
//
//	body        | Form (1) | rank of the first element | piece | piece | ...
//	piece       | raw length | length | compressed bytes, and perhaps zeros |
//	            | raw length | 0 | raw bytes |
//
// Numbers without a size are unsigned varints. A raw piece that has a dictionary was kept decompressed because it was
// frequently used. It counted toward maxmemory as if it were compressed, so the loader compresses it.
//
// Package dictcodec documents the format of dictionaries and compressed bytes. The raw bytes of a piece depend on the
// [Form]:
//
//	String       the string                                                    one piece
//	Document     a zero byte, and compact JSON                                 one piece
//	SmallHash    a leaf with packed entries: see types/leaf.go and packed.go   one piece
//	List         a leaf: see types/leaf.go and integer.go                      one piece for each leaf
//	LargeHash    a leaf of pairs: see types/leaf.go and hash.go                one piece for each leaf
//
// EditedString, from level 11 on, is a String whose compressed bytes are a dictcodec.Edited. Adding a Form like this
// requires a new feature level, but no new Version.
//
// Changing any of these formats requires a new Version and a new feature level, and the old version must stay readable.
// The files in cache/testdata/stored test that.
//
// # Design
//
// Commands trust the bytes in memory, so the loader validates every symbol of every piece, and the structure of every
// value other than a string, even if the checksum matched.
//
// A file does not record which dictionary to use for which keys. The trainer works that out from the loaded values.
package dictsnapshot
