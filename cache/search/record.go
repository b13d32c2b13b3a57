package search

import "encoding/binary"

// record holds a document's key and the terms of its fields. It is immutable, so searches may retain slices of it.
//
//	record    length, key, then for each field of the schema: 0 if it is missing, else length + 1, data;
//	          if the schema has indexed TEXT fields, 4 bytes with the document length (see Definition.length)
//	TAG       for each tag: length, tag
//	NUMERIC   for each number: its numberKey, in 8 bytes
//	GEO       for each point: its geohash score, in 8 bytes
//	TEXT      for each string: the output of appendWords, passed through appendChinese in a Chinese index
//	VECTOR    the components of all vectors as float32 if field.copied, else the output of field.appendVector
//
// Lengths are varints. The record of a key that could not be indexed ends after the key.
type record []byte

func (r record) key() []byte {
	key, _ := cutBytes(r)
	return key
}

// fields returns the part of the record after the key, to be read with cutField.
func (r record) fields() []byte {
	_, rest := cutBytes(r)
	return rest
}

// nthField returns the data of field n, and reports whether the document has that field.
func nthField(fields []byte, n int) (data []byte, present bool) {
	for range n + 1 {
		data, present, fields = cutField(fields)
	}
	return data, present
}

func appendField(dst, data []byte, present bool) []byte {
	if !present {
		return append(dst, 0)
	}
	return append(binary.AppendUvarint(dst, uint64(len(data))+1), data...)
}

// cutField decodes a field written by appendField. Past the end of a record, every field is reported as missing.
func cutField(b []byte) (data []byte, present bool, rest []byte) {
	n, head := cutLength(b)
	if n == 0 {
		return nil, false, b[head:]
	}
	end := head + n - 1
	return b[head:end], true, b[end:]
}

func appendBytes(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

// cutBytes decodes a string written by appendBytes. It does not validate b.
func cutBytes(b []byte) (first, rest []byte) {
	n, head := cutLength(b)
	return b[head : head+n], b[head+n:]
}

// cutLength is a faster binary.Uvarint that does not validate b.
func cutLength(b []byte) (n, head int) {
	for i, c := range b {
		if n |= int(c&0x7f) << (7 * uint(i) & 63); c < 0x80 {
			return n, i + 1
		}
	}
	return 0, 0
}
