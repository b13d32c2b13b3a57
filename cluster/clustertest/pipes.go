package clustertest

import "slices"

// Send sends a pipeline, like the connections in package netio. Replies arrive in pieces that are split at arbitrary
// points. If the connection ends, the replies sent before that are still delivered.
func (r *reserved) Send(proto int8, commands []byte, n int, received func([]byte, bool, error)) {
	r.piped = true
	r.Forward(proto, slices.Clone(commands), n, func(answer []byte, sent bool, err error) {
		r.unread, r.sent, r.err = answer, sent, err
		r.Receive(commands[:0], received)
	})
}

// Receive appends the next piece of the replies to buffer.
func (r *reserved) Receive(buffer []byte, received func([]byte, bool, error)) {
	n, err, w := len(r.unread), r.err, r.links.s.w
	if n > 1 && w.OneIn(2) {
		n, err = 1+w.Rand.IntN(n-1), nil
	}
	buffer, r.unread = append(buffer, r.unread[:n]...), r.unread[n:]
	r.links.s.host.Schedule("forwarded", func() { received(buffer, r.sent, err) })
}
