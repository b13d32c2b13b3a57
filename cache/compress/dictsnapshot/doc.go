// Package dictsnapshot defines the format of compressed values in snapshots, and in a dump.rdb that was written with
// save-compressed. A node writes and loads them without decoding them, so it doesn't have to recompress them. Backups
// never use this format.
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
// # Blocks
//
// A dump has most keys in blocks of about 64 KiB, and so has a snapshot with compressed values from level 13 on. A
// block is an item of type rdb.TypeBlock, with an empty key and a CRC-32C. Its keys belong to one shard and one
// database, and are in the order of the writer's hash table. The loader passes it to a shard actor without parsing it.
// The database and the origin marks of the keys come from the preceding RDB fields, as they do for any item. A snapshot
// has only blocks of the kinds Records and Spare.
//
//	block       | head | BlockVersion | kind | shards | shard | policy | number of records | body |
//
//	Records     | record | record | ...
//	record      | flags (1) | length * 2048 + key length (4) | dictionary (1), raw length (3)? | deadline (8)? |
//	            | frequency (1), idle seconds (3)? | age (2), class (1)? | key | bytes |
//	flags       | compressed | converted | age | frequency | idle | deadline | Form (2 bits) |     highest bit first
//
//	Placement   | hash key (16) |                                       the first block of a dump
//	Model       | counts | age (2) | age (2) | ...                      one age for each step of lhd.Turnover
//	History     | hash mark (8) | all slots (4) | first slot (4) | slot (4) | slot (4) | ...
//	Spare       | n | dictionary |                                      a second copy of the nth dictionary
//
// Numbers with a size are little-endian. A field with a question mark is present if one of its flags is set. The head
// has one reference for each number that a record can give as its dictionary. [Block] and [Record] explain the other
// fields. Package lhd defines classes, counts and slots, and policy is its StoredVersion.
//
// A record holds a raw string, or a compressed String, Document or SmallHash. Any other value is an ordinary item
// between the blocks, and so is a key that changed during the save. A new data type therefore needs no new version.
// Neither does a new hash function, table layout or eviction policy: the loader hashes every key itself, and all blocks
// other than Records are hints that it may ignore. testdata/dumps/compressed has a file of each version.
//
// # Design
//
// Commands trust the bytes in memory, so the loader validates every symbol of every piece, and the structure of every
// value other than a string, even if the checksum matched. That takes longer than the rest of a load, so the one
// exception is the records in the server's own dump, where the checksum is enough. Their lengths are still checked.
// Hints are also taken only from that file, because whoever knows the hash key can create colliding keys.
//
// A file does not record which dictionary to use for which keys. The trainer works that out from the loaded values.
package dictsnapshot
