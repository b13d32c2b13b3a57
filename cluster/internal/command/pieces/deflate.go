package pieces

import (
	"bytes"
	"compress/flate"
	"io"
	"slices"
	"sync"
)

// deflate is a resp.Codec without a dictionary, because a node that forwards need not have that of the values.
type deflate struct{}

// A writer takes about a megabyte, so they are used again.
var writers sync.Pool

// Pack implements resp.Codec. It ignores errors, because the level is valid and a bytes.Buffer cannot fail.
func (deflate) Pack(value []byte) []byte {
	w, _ := writers.Get().(*flate.Writer)
	if w == nil {
		w, _ = flate.NewWriter(nil, flate.BestSpeed)
	}
	defer writers.Put(w)
	both := bytes.NewBuffer(value)
	w.Reset(both)
	_, _ = w.Write(value)
	_ = w.Close()
	if both.Len()-len(value) > len(value)*3/4 {
		return value
	}
	return both.Bytes()
}

// Unpack implements resp.Codec.
func (deflate) Unpack(dst, packed []byte, length int) []byte {
	both := slices.Grow(dst, length)[:len(dst)+length]
	if _, err := io.ReadFull(flate.NewReader(bytes.NewReader(packed)), both[len(dst):]); err != nil {
		panic("pieces: a compressed piece of a reply is damaged in memory: " + err.Error())
	}
	return both
}
