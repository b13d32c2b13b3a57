package rdb

import (
	"encoding/binary"
	"fmt"
	"io"
	"strconv"
)

// chunkBytes is the size of a Writer's buffer, and of its largest write.
const chunkBytes = 256 << 10

// Writer writes a file. The caller passes the header, the items and all other parts in their order, and then calls
// Finish. A Writer buffers up to chunkBytes.
//
// After an error it writes nothing more, and each call returns that error.
type Writer struct {
	w   io.Writer
	buf []byte
	sum uint64
	n   int64
	err error

	unchecked bool
}

// NewWriter returns a Writer to w. If check is false, the file gets a checksum of zero, which means none, as
// rdbchecksum no requires.
func NewWriter(w io.Writer, check bool) *Writer {
	return &Writer{w: w, unchecked: !check}
}

// Write writes bytes from the Append functions. It does not keep p. Of more than chunkBytes it copies only a part.
func (w *Writer) Write(p []byte) (int, error) {
	all := len(p)
	for len(p) > 0 && w.err == nil {
		k := min(len(p), chunkBytes-len(w.buf))
		if !w.unchecked {
			w.sum = checksum(w.sum, p[:k])
		}
		if k == chunkBytes {
			w.put(p[:k])
		} else {
			w.buf = append(w.buf, p[:k]...)
		}
		if len(w.buf) == chunkBytes {
			w.flush()
		}
		p = p[k:]
	}
	return all - len(p), w.err
}

// Finish writes the end, the checksum and all buffered bytes. The caller must sync the file.
func (w *Writer) Finish() error {
	w.Write([]byte{opEnd})
	sum := w.sum
	w.unchecked = true // the checksum does not include itself
	w.Write(binary.LittleEndian.AppendUint64(nil, sum))
	w.flush()
	return w.err
}

// Bytes returns the size of the file so far, including buffered bytes.
func (w *Writer) Bytes() int64 { return w.n + int64(len(w.buf)) }

func (w *Writer) flush() {
	w.put(w.buf)
	w.buf = w.buf[:0]
}

func (w *Writer) put(p []byte) {
	if w.err != nil || len(p) == 0 {
		return
	}
	n, err := w.w.Write(p)
	if err == nil && n < len(p) {
		err = io.ErrShortWrite
	}
	if err != nil {
		w.err = fmt.Errorf("rdb: write at offset %d: %w", w.n, err)
	}
	w.n += int64(n)
}

// Header contains facts about a file. Redis logs them when it loads the file, and redis-check-rdb prints them.
type Header struct {
	RedisVersion string // version of Redis with which the writer is compatible, such as "7.0.15"
	Created      int64  // Unix seconds
	UsedMemory   int64  // bytes
	Aux          []Aux  // further facts, in order
}

// Aux is a named value, which should be printable.
type Aux struct{ Name, Value string }

// SetVersion changes the version in the beginning of a file, which AppendHeader has appended to an empty slice.
func SetVersion(file []byte, version int) {
	text := fmt.Sprintf("%s%04d", magic, version)
	if version >= VersionValkey {
		text = fmt.Sprintf("%s%03d", valkeyMagic, version)
	}
	copy(file[:magicBytes], text)
}

// AppendHeader appends the beginning of a file of Version. For another one, call SetVersion.
func AppendHeader(dst []byte, h Header) []byte {
	dst = fmt.Appendf(dst, "%s%04d", magic, Version)
	dst = AppendAux(dst, "redis-ver", h.RedisVersion)
	dst = AppendAux(dst, "redis-bits", "64")
	dst = AppendAux(dst, "ctime", strconv.FormatInt(h.Created, 10))
	dst = AppendAux(dst, "used-mem", strconv.FormatInt(h.UsedMemory, 10))
	for _, aux := range h.Aux {
		dst = AppendAux(dst, aux.Name, aux.Value)
	}
	return dst
}
