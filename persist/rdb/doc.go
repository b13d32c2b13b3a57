// Package rdb encodes and decodes RDB files, the snapshots of Redis. It writes files of the lowest version that holds their
// values, and reads the files of Redis from 2.0 on, and of Valkey. It opens no file and knows no keyspace.
//
// There are only a few types. An [Encoder] appends items to bytes. A [Writer] writes these bytes in chunks, and the
// checksum. A [Reader] reads a file and returns its parts as [Event]s.
//
//	w := rdb.NewWriter(file, true)
//	w.Write(rdb.AppendHeader(nil, rdb.Header{RedisVersion: "7.0.15", Created: now, Aux: aux}))
//	var enc rdb.Encoder
//	buf = rdb.AppendSelect(buf[:0], 0)
//	buf = rdb.AppendResize(buf, items, deadlines)
//	for key, value := range items {
//		buf = enc.AppendString(buf, key, value, deadline)
//		// ... w.Write(buf) now and then; Finish also returns its errors
//	}
//	err := w.Finish()
//
//	r := rdb.NewReader(file, rdb.Options{Size: size})
//	for {
//		e, err := r.Next()
//		// ... after an *Error, which has the place and the cause, discard all items
//		if e.Kind == rdb.KindItem {
//			// ... keep copies of e.Key and e.Value
//		} else if e.Kind == rdb.KindEnd {
//			break // the file is undamaged
//		}
//	}
//
// With [Options].Containers the Reader also returns lists, sets, hashes, sorted sets and streams. Their elements follow one by one,
// and an Encoder appends them in the same way. Both also work on the payloads of DUMP and RESTORE: see
// [NewPayloadReader] and [Encoder.AppendContainerPayload].
//
//	buf = enc.AppendContainer(buf, key, rdb.TypeHash, len(fields), deadline)
//	for field, value := range fields {
//		buf = enc.AppendElement(buf, &rdb.Element{Text: field, Value: value})
//	}
//
//	// e is a KindItem, and e.Type.Shape() is rdb.Hash
//	for {
//		el, err := r.Element()
//		if err == io.EOF {
//			break // if there was no element, the container is damaged, but the file can be read on
//		}
//		// ... keep copies of el.Text and el.Value; refuse or skip an element that came Twice, or whose Score is NaN
//	}
//
// # The file
//
//	+-------+---------+-------+----------------------------+----------------------+
//	| REDIS | version | parts | parts of each database     | FF | CRC-64 of all   |
//	|       | 4 digits| AUX   | SELECT RESIZE items        |    | earlier bytes   |
//	+-------+---------+-------+----------------------------+----------------------+
//
// Files of Valkey 9 begin with VALKEY and three digits instead.
//
//	part       bytes
//	AUX        FA name value            both strings
//	FUNCTION   F5 source                a string: a library, before the first item
//	SELECT     FE database              a length
//	RESIZE     FB items deadlines       two lengths, hints
//	item       [FC 8 bytes] type key value
//
// The Reader also reads these parts, which no Writer writes:
//
//	item       [FD 4 bytes] ...         deadline in seconds
//	           [F8 idle | F9 freq] ...  hints for eviction: see Use
//	MODULE     F7 id values             lengths, each after the number of its form
//	SLOT       F4 slot items deadlines  lengths, hints of Valkey
//
// They contain lengths and strings:
//
//	length     00nnnnnn                 6 bits
//	           01nnnnnn n               14 bits, most significant first
//	           80 4 bytes, 81 8 bytes   most significant byte first
//	string     length, bytes            the bytes themselves
//	           C0 1, C1 2, C2 4 bytes   a signed number, which stands for its text
//	           C3 length length bytes   LZF: compressed length, original length, compressed bytes
//
// The value of an item depends on its type. The packed values are in packed.go. The types marked with * are also written.
//
//	list           1*  count, strings             10 ziplist                 14, 18 count, nodes: ziplists or listpacks
//	set            2*  count, strings             11* intset                 20 listpack
//	hash           4*  count, fields and values   9 zipmap, 13 ziplist       16* listpack
//	sorted set     3   count, members with scores as text                    5* with scores of 8 bytes
//	               12 ziplist, 17 listpack
//	stream         15, 19*, 21  nodes (listpacks), and groups of consumers: see StreamPart
//
// The types 22*, 24* and 25, hashes whose fields have deadlines, are in expiring.go. The types 26 and 27 are in recent.go.
// dialect.go leads to the additions of Dragonfly, KeyDB and Redis 8.10.
//
// Deadlines (Unix milliseconds), numbers and the checksum have their least significant byte first. A checksum of zero
// means that there is none, and files of versions 1 to 4 end with FF. Source: redis src/rdb.h, src/rdb.c.
//
// # Limits
//
// The Reader refuses a file with an array, or with the value of a [Module] that Options.Modules does not accept.
// With Options.Losses it skips such a value, and reports a [Loss].
// It accepts any version, and refuses the first type or opcode that it does not know. Without Options.Containers it
// also refuses one with any other container. Its error has key and type. If it left them out, they would be lost without
// notice. Functions and the separate data of modules are events, which the caller may report.
// Bytes after the end are an error, unless they are padding.
//
// # Memory
//
// A Writer takes 256 KiB, an Encoder that compresses 32 KiB, and a Reader 128 KiB. A string of OwnedBytes or more gets
// a buffer of its own. If the size of the file is known, the buffer has the length of the string. Otherwise it grows
// with the bytes received, to at most twice their number, because a damaged file can announce any length. The Reader
// checks a compressed string before it allocates the result, which has at most 88 times as many bytes.
//
// Of a container the Reader has one string in memory: an element, or a packed value. Redis packs only small containers and
// the nodes of lists. To find equal elements in a packed value, the Reader needs up to 32 bytes for each element.
// It also keeps the templates of compact hashes, and in a file of version 9 one whole hash: see keydb.go.
//
// # Design
//
// Encoders have no common state, and only the Writer computes the checksum. So each shard can encode its own items at
// the same time as the others, and one Writer writes their buffers one after the other.
package rdb
