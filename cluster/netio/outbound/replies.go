package outbound

import (
	"errors"
	"io"
	"slices"

	"duva/resp"
)

// Replies counts the replies that are still expected from a node on a connection.
type Replies struct {
	Left    int
	scanner resp.Scanner
}

// minReadBytes is the minimum free space in the buffer for a read.
const minReadBytes = 512

// Append reads once from the reader, and appends the bytes to the buffer. On error, it appends nothing.
func (r *Replies) Append(to []byte, from io.Reader) ([]byte, error) {
	old := len(to)
	if cap(to)-old < minReadBytes {
		to = slices.Grow(to, max(minReadBytes, old))
	}
	got, err := from.Read(to[old:cap(to)])
	if got == 0 {
		if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		return to, err
	}
	for rest := to[old : old+got]; len(rest) > 0; {
		length, done, err := r.scanner.Scan(rest)
		rest = rest[length:]
		if done {
			r.Left--
		}
		if err != nil || r.Left == 0 && len(rest) > 0 {
			return to, errors.New("the node sent something else than a reply")
		}
	}
	return to[:old+got], nil
}
