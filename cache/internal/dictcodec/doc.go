// Package dictcodec compresses short values one by one, with a [Dictionary] that was trained on similar values.
//
//	d := dictcodec.Train(samples, 64<<10, nil)
//	compressed, ok := encoder.Encode(d, value, len(value)*7/8)
//	value, ok = d.Decode(make([]byte, len(value)+dictcodec.Slack), compressed)
//
// The package is a core. Snapshots hold its format, so a change needs a new dictsnapshot.Version.
//
// # Format
//
// A dictionary has a text, and one prefix code of at most 12 bits for all its symbols:
//
//	text   | the bytes 0 to 255 | pieces of the samples, the most useful first | frequent pairs of bytes |
//
// A compressed value is a series of symbols, with the highest bit first. It has no header and no end mark, because the
// caller knows the dictionary and the length. Each symbol copies some bytes:
//
//	byte          | code |                                       one of the first 256 bytes of the text
//	phrase        | code |                                       a pair, or a part of the text that is often needed
//	match         | code | position |                            4 to 32 bytes of the text
//	repeat        | code | distance (8, 11 or 16) |              4 to 32 earlier bytes of the value
//	longer copy   | code | position or distance | length - 4 (7 or 12) |    also a repeat that overlaps itself
//
// The code of a match or a repeat states its length and the width of its fields.
//
// A stored dictionary has little-endian numbers:
//
//	| number of phrases (2) | bits of each symbol's code (1) | each phrase (4) | pieces of the samples |
//
// The symbols are the 256 bytes, 31 lengths for a match and for each width of a repeat, and the phrases. Codes are
// assigned by their length, and then in that order.
//
// # Design
//
// Cached values repeat each other far more than themselves: field names, class names and markup. Phrases let such a
// name cost a few bits. Since all symbols are copies, the decoder needs one table, and moves 32 bytes whatever the
// length is. It checks the bounds of each copy. On amd64 its inner loop is in assembly. With AVX2 and BMI2, so is the
// encoder, which halves its time. The kernels give the same bytes as the code in Go, and a fuzz target compares them.
//
// compress/flate with a preset dictionary takes 25 times as long, because it prepares that dictionary for each value.
// A format like LZ4, without a prefix code, leaves values nearly half again as large.
package dictcodec
