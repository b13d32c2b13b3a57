package netio

import (
	"io"
	"slices"
)

// trickleWriter holds the end of its input back, so that even an empty write can pass a byte on. That keeps a reader
// from timing out in a format that has no other way to say that more will come.
type trickleWriter struct {
	to    io.Writer
	held  []byte
	begun bool // to has received some bytes
}

// trickleBytes last for about an hour of a backup's empty parts.
const trickleBytes = 16 << 10

// Write implements io.Writer.
func (w *trickleWriter) Write(b []byte) (int, error) {
	if w.held = append(w.held, b...); len(w.held) == 0 {
		return 0, nil
	}
	n := max(len(w.held)-trickleBytes, 1)
	_, err := w.to.Write(w.held[:n])
	w.begun, w.held = true, slices.Delete(w.held, 0, n)
	return len(b), err
}

// flush must be called after the last Write.
func (w *trickleWriter) flush() error {
	_, err := w.to.Write(w.held)
	return err
}
