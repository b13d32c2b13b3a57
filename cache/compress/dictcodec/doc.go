// Package dictcodec compresses short values individually, using a [Dictionary] that was trained on similar values.
//
//	d := dictcodec.Train(samples, 64<<10, nil)
//	compressed, ok := encoder.Encode(d, value, len(value)*7/8)
//	value, ok = d.Decode(make([]byte, len(value)+dictcodec.Slack), compressed)
//
// The package is a core: it has no goroutines, clocks or I/O. Snapshots contain its format, so changing the format
// requires a new dictsnapshot.Version.
//
// # Format
//
// A dictionary consists of a text, which symbols copy bytes from, and a single prefix code of at most 12 bits per
// symbol:
//
//	text   | the bytes 0 to 255 | pieces of the samples, the most useful first | frequent pairs of bytes |
//
// A compressed value is a sequence of symbols, written most significant bit first. It has no header or end marker,
// because the caller knows the dictionary and the length. Each symbol copies some bytes:
//
//	byte          | code |                                       one of the first 256 bytes of the text
//	phrase        | code |                                       a pair, or a part of the text that is often needed
//	match         | code | position |                            4 to 32 bytes of the text
//	repeat        | code | distance (8, 11 or 16) |              4 to 32 earlier bytes of the value
//	longer copy   | code | position or distance | length - 4 (7 or 12) |    over 32 bytes, or an overlapping repeat
//
// The code of a match or a repeat determines its length and the width of its fields.
//
// A serialized dictionary uses little-endian numbers:
//
//	| number of phrases (2) | bits of each symbol's code (1) | each phrase (4) | pieces of the samples |
//
// The symbols are the 256 bytes, 31 lengths for a match and for each width of a repeat, and the phrases. Codes are
// assigned in order of length, with ties broken by symbol order.
//
// # Design
//
// Cached values have far more in common with each other (field names, class names and markup) than they have internal
// repetition. With phrases, such a name costs only a few bits. Since all symbols are copies, the decoder needs only one
// table, and its inner loop moves a fixed 32 bytes for any short symbol. Every copy is bounds-checked. On amd64 that
// loop is in assembly. With AVX2 and BMI2, so is the encoder, which halves its time. The assembly kernels produce the
// same bytes as the Go code, and a fuzz target compares them.
//
// With several dictionaries in use, encoding mostly waits for their tables to return to the CPU cache. Queuing new
// values raw and encoding them by dictionary saves a third of the encoder's time, but storing and finding each value a
// second time costs as much.
//
// compress/flate with a preset dictionary takes 25 times as long, because it prepares that dictionary for each value. A
// format like LZ4, without a prefix code, leaves values nearly 50% larger.
package dictcodec
