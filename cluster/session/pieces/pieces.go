// Package pieces buffers another node's replies in the pieces in which they arrived.
//
// A single buffer would have to grow by copying, and could not be freed until its last reply had been passed on, so a
// long response would take about four times its size in memory. Here, each piece becomes garbage as soon as it has been
// read.
package pieces

import (
	"bytes"

	"duva/resp"
)

// Replies is a queue of well-formed replies. The caller must not read beyond the complete ones.
type Replies struct {
	first    []byte // the unread part of the first piece; most responses have only one
	later    [][]byte
	scanner  resp.Scanner
	complete int
}

// Add appends a piece, which may end anywhere. It retains the slice.
func (r *Replies) Add(piece []byte) {
	if len(r.first) == 0 {
		r.first = piece
	} else {
		r.later = append(r.later, piece)
	}
	for len(piece) > 0 {
		n, done := scan(&r.scanner, piece)
		piece = piece[n:]
		if done {
			r.complete++
		}
	}
}

func scan(s *resp.Scanner, piece []byte) (n int, done bool) {
	n, done, err := s.Scan(piece)
	if err != nil {
		panic("pieces: the connection has let a malformed reply pass: " + err.Error())
	}
	return n, done
}

// Complete returns the number of complete replies added so far.
func (r *Replies) Complete() int { return r.complete }

// Kind returns the kind of the next reply or element.
func (r *Replies) Kind() resp.Kind { return resp.Kind(r.first[0]) }

// Line removes and returns the next line, such as an error or an array header, including its line ending.
func (r *Replies) Line() (line []byte) {
	for {
		if end := bytes.IndexByte(r.first, '\n'); end >= 0 {
			return join(line, r.take(end+1))
		}
		line = join(line, r.take(len(r.first)))
	}
}

// Next removes the next reply or element, and returns it.
func (r *Replies) Next() (reply []byte) {
	r.visitNext(func(part []byte) { reply = join(reply, part) })
	return reply
}

// MoveNext removes the next reply or element, and appends it to another reply.
func (r *Replies) MoveNext(to *resp.Reply) {
	if r.Kind() == resp.KindError { // resp.Reply.Code needs the error in one piece
		to.Raw(r.Next())
		return
	}
	r.visitNext(to.Raw)
}

// visitNext removes the next reply or element, and calls visit for each of its fragments.
func (r *Replies) visitNext(visit func(part []byte)) {
	var s resp.Scanner
	for {
		n, done := scan(&s, r.first)
		visit(r.take(n))
		if done {
			return
		}
	}
}

// take removes n bytes from the first piece.
func (r *Replies) take(n int) []byte {
	if len(r.first) == 0 {
		panic("pieces: a reply is incomplete")
	}
	taken := r.first[:n:n]
	r.first = r.first[n:]
	for len(r.first) == 0 && len(r.later) > 0 {
		r.first = r.later[0]
		r.later[0] = nil
		r.later = r.later[1:]
	}
	return taken
}

// join is like append, but returns part without copying if earlier is nil.
func join(earlier, part []byte) []byte {
	if earlier == nil {
		return part
	}
	return append(earlier, part...)
}
