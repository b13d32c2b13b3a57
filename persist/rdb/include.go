package rdb

import (
	"errors"
	"io"
	"strconv"
	"strings"
)

// endBytes is the size of the end of a file: opEnd and the checksum.
const endBytes = 1 + checksumBytes

// errIncomplete is the error of Included.Close for a file that was cut off.
var errIncomplete = errors.New("rdb: the included file has no end")

// Included receives a whole file, part by part, whose items and facts become a part of another file.
type Included struct {
	to   *Writer
	head []byte // the bytes of the beginning that have arrived
	held []byte // the last bytes, which may be the end
}

// Include returns the receiver of a file to include. The caller closes it before it writes anything else.
func (w *Writer) Include() *Included { return &Included{to: w} }

// Write implements io.Writer.
func (f *Included) Write(p []byte) (int, error) {
	all := len(p)
	skip := min(magicBytes-len(f.head), len(p))
	f.head, p = append(f.head, p[:skip]...), p[skip:]
	if pass := len(f.held) + len(p) - endBytes; pass > 0 {
		old := min(pass, len(f.held))
		f.to.Write(f.held[:old])
		f.held = append(f.held[:0], f.held[old:]...)
		f.to.Write(p[:pass-old])
		p = p[pass-old:]
	}
	f.held = append(f.held, p...)
	return all, f.to.err
}

// Version returns the version of the included file, or 0 if its beginning has not arrived or is damaged.
func (f *Included) Version() int {
	version, _ := strconv.Atoi(strings.TrimPrefix(strings.TrimPrefix(string(f.head), magic), valkeyMagic))
	return version
}

// Close returns an error if the file was not complete, or could not be written.
func (f *Included) Close() error {
	if len(f.held) != endBytes || f.held[0] != opEnd {
		return errIncomplete
	}
	return f.to.err
}

var _ io.WriteCloser = (*Included)(nil)
