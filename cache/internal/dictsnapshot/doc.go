// Package dictsnapshot has the format in which snapshots hold compressed values. A node writes and loads them as its memory
// has them, so it compresses nothing again. With save-compressed, dump.rdb has this format too. Backups never do.
//
// # Format
//
// A snapshot is an RDB file. A compressed value is an item of rdb.TypeStored, which has a checksum. A large container
// may begin with items of rdb.TypeStoredPart for the same key. The value of each item is a head and a body:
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
// Numbers without a size are unsigned varints. A raw piece with a dictionary was in repeated use. It has counted
// towards maxmemory as if it were compressed, so the loader compresses it.
//
// Package dictcodec draws dictionaries and compressed bytes. The raw bytes of a piece depend on the [Form]:
//
//	String       the string                                                    one piece
//	Document     a zero byte, and compact JSON                                 one piece
//	SmallHash    a leaf with packed entries: see types/leaf.go and packed.go   one piece
//	List         a leaf: see types/leaf.go and integer.go                      one piece for each leaf
//	LargeHash    a leaf of pairs: see types/leaf.go and hash.go                one piece for each leaf
//
// EditedString, from level 11 on, is a String whose compressed bytes are a dictcodec.Edited. Such a further Form needs a
// level, but no new Version.
//
// A change of any of these needs a new Version and a new level, and the old version must stay readable. The files in
// cache/testdata/stored guard that.
//
// # Design
//
// Commands trust the bytes in memory. So the loader checks each symbol of each piece, and the structure of all values
// but strings, even though the checksum has matched.
//
// A file does not say which dictionary suits which keys. The training finds that out from the loaded values.
package dictsnapshot
