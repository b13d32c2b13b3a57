package changes

import "slices"

// Waiter is a caller that waits until all earlier changes to an origin have been reported.
type Waiter struct {
	Origin int
	Done   func(error)

	// Exact makes the waiter wait for a token, a unique marker that is added to the stream of changes. Otherwise it may
	// wait for the log's flushed position instead, which needs no write to the database but misses asynchronous
	// commits.
	Exact bool

	token    string
	position uint64
	aged     bool // Tick has run since the waiter was sent
	passed   bool
}

// Barriers holds the waiters on one stream of changes. New waiters share the next token or position, never one already
// in flight, which may precede their commits. The callers bound the number of waiters. The zero value is empty.
type Barriers struct {
	added, sent []Waiter
	end         uint64 // highest Batch.End so far
}

// Add adds waiters.
func (b *Barriers) Add(waiters ...Waiter) { b.added = append(b.added, waiters...) }

// Needs reports whether the new waiters need a token or a log position. If so, the caller must call Sent before the
// next Add.
func (b *Barriers) Needs() (token, position bool) {
	token = slices.ContainsFunc(b.added, func(w Waiter) bool { return w.Exact })
	return token, !token && len(b.added) > 0
}

// Sent assigns token to the new waiters, or position if token is "".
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

// Tick upgrades to Exact any waiter that has been waiting for a position since the previous Tick. The position may be
// in the middle of a record that the database has no reason to finish flushing.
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

// Pass marks the waiters that batch satisfies. It returns the origins of the exact waiters whose token is in batch.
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

// Release completes the waiters that have passed, except those of origins that still have a change to report.
func (b *Barriers) Release(except OriginSet) {
	b.finish(nil, func(w Waiter) bool { return w.passed && !except.Has(w.Origin) })
}

// Fail completes the waiters of the given origins with err.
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
