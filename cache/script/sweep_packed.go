package script

import (
	"bytes"
	"slices"

	"duva/resp"
)

// A sweep's script may return all of its keys, and a resp.Value is several times as large as a typical name. So a sweep
// keeps long arrays "packed": Int holds the number of elements, Text their encoding, and List is nil. An array is
// packed exactly if it has more than maxUnpacked elements, so equal works for both forms.

const maxUnpacked = 1000

// packedReply decodes a reply, except for the elements of its long arrays.
func packedReply(r *resp.Reply) (resp.Value, error) {
	v, _, err := decodePacked(r.AppendTo(make([]byte, 0, r.Len())))
	return v, err
}

// decodePacked is like packedReply for the first value in b, and also returns the bytes after it.
func decodePacked(b []byte) (v resp.Value, rest []byte, err error) {
	var length int64
	header, elements, _ := bytes.Cut(b, []byte("\r\n"))
	if len(header) > 0 && resp.Kind(header[0]) == resp.KindArray {
		length, _ = resp.ParseInt(header[1:])
	}
	if length <= 0 {
		v, n, err := resp.Decode(b)
		return v, b[n:], err
	}
	v.Kind, rest = resp.KindArray, elements
	for range length {
		var element resp.Value
		if element, rest, err = decodePacked(rest); err != nil {
			return v, rest, err
		}
		if length <= maxUnpacked {
			v.List = append(v.List, element)
		}
	}
	if length > maxUnpacked {
		v.Int, v.Text = length, elements[:len(elements)-len(rest)]
	}
	return v, rest, nil
}

// appendPacked is like resp.Reply.Value for a value that may have packed arrays.
func appendPacked(to *resp.Reply, v resp.Value) {
	if v.Kind != resp.KindArray || v.Null {
		to.Value(v)
		return
	}
	to.Array(int(v.Int) + len(v.List))
	appendElements(to, v)
}

func appendElements(to *resp.Reply, array resp.Value) {
	for piece := range slices.Chunk(array.Text, resp.PieceBytes/4) {
		to.Raw(piece)
	}
	for _, element := range array.List {
		appendPacked(to, element)
	}
}

// elementsOf returns the elements of an array, which may be packed.
func elementsOf(array resp.Value) []resp.Value {
	if array.Kind != resp.KindArray {
		return array.List
	}
	elements, rest := array.List, array.Text
	for range array.Int {
		var element resp.Value
		element, rest, _ = decodePacked(rest)
		elements = append(elements, element)
	}
	return elements
}

// pack returns a copy of v with its long arrays packed.
func (s *Sweep) pack(v resp.Value) resp.Value {
	out := resp.Reply{Proto: s.proto}
	appendPacked(&out, v)
	v, _ = packedReply(&out)
	return v
}

// concatenate returns an array with the elements of the given arrays.
func (s *Sweep) concatenate(arrays []resp.Value) resp.Value {
	whole := resp.Value{Kind: resp.KindArray}
	for _, array := range arrays {
		whole.Int += array.Int
		whole.List = append(whole.List, array.List...)
	}
	if whole.Int == 0 && len(whole.List) <= maxUnpacked {
		return whole
	}
	var texts [][]byte
	for _, array := range arrays {
		unpacked := resp.Reply{Proto: s.proto}
		appendElements(&unpacked, resp.Value{List: array.List})
		texts = append(texts, array.Text, unpacked.Bytes())
	}
	return resp.Value{Kind: resp.KindArray, Int: whole.Int + int64(len(whole.List)), Text: slices.Concat(texts...)}
}
