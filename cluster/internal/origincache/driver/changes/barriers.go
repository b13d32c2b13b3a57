package changes

import "slices"

// Waiter waits until the earlier changes of a line have been reported.
type Waiter struct {
	Origin int
	Done   func(error)

	// Exact means that it waits for a token. Otherwise the position that the log has flushed is enough, which needs no
	// write but misses asynchronous commits.
	Exact bool

	token    string
	position uint64
	aged     bool // it has seen a Tick
	passed   bool
}

// Barriers has the waiters of one stream of changes. New waiters share the next token or position, and never one in
// flight, which may precede their commits. The callers bound their number. The zero value is empty.
type Barriers struct {
	added, sent []Waiter
	end         uint64 // of the last batch
}

// Add adds waiters.
func (b *Barriers) Add(waiters ...Waiter) { b.added = append(b.added, waiters...) }

// Needs reports whether new waiters need a token in the stream, or else the position of the log. The caller then calls
// Sent before the next Add.
func (b *Barriers) Needs() (token, position bool) {
	token = slices.ContainsFunc(b.added, func(w Waiter) bool { return w.Exact })
	return token, !token && len(b.added) > 0
}

// Sent gives the new waiters a token, or a position if the token is "".
func (b *Barriers) Sent(token string, position uint64) {
	for _, w := range b.added {
		w.token, w.position = token, position
		b.sent = append(b.sent, w)
	}
	b.added = nil
}

// AwaitsToken reports whether a token is in flight.
func (b *Barriers) AwaitsToken() bool {
	return slices.ContainsFunc(b.sent, func(w Waiter) bool { return w.token != "" && !w.passed })
}

// Tick makes a waiter ask for a token if it has waited for a position since the last Tick. The position may lie within
// a record whose rest the database has no reason to flush.
func (b *Barriers) Tick() {
	b.sent = slices.DeleteFunc(b.sent, func(w Waiter) bool {
		stuck := w.aged && w.token == "" && !w.passed
		if stuck {
			w.Exact = true
			b.Add(w)
		}
		return stuck
	})
	for i := range b.sent {
		b.sent[i].aged = true
	}
}

// Pass notes that a batch has left the queue. It returns the lines of the exact waiters whose token is in the batch.
func (b *Barriers) Pass(batch Batch) (exact OriginSet) {
	b.end = max(b.end, batch.End)
	for i := range b.sent {
		switch w := &b.sent[i]; {
		case w.token == "":
			w.passed = w.position <= b.end
		case slices.Contains(batch.Tokens, w.token):
			w.passed = true
			if w.Exact {
				exact.Add(w.Origin)
			}
		}
	}
	return exact
}

// Release ends the waiters that have passed, except those of lines that still have to report a change.
func (b *Barriers) Release(except OriginSet) {
	b.finish(nil, func(w Waiter) bool { return w.passed && !except.Has(w.Origin) })
}

// Fail ends the waiters of some lines with an error.
func (b *Barriers) Fail(origins OriginSet, err error) {
	b.finish(err, func(w Waiter) bool { return origins.Has(w.Origin) })
}

func (b *Barriers) finish(err error, chosen func(Waiter) bool) {
	end := func(w Waiter) bool {
		if !chosen(w) {
			return false
		}
		w.Done(err)
		return true
	}
	b.added, b.sent = slices.DeleteFunc(b.added, end), slices.DeleteFunc(b.sent, end)
}
