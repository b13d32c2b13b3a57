package netio

import "syscall"

// longTurnBytes limits the long replies that a loop writes to one client in a turn. A client with more gets a
// goroutine, so that it does not delay the others.
const longTurnBytes = 2 << 20

// sendLong writes the output that has interrupted Emit, and subtracts its length from budget. It reports whether the
// loop may emit the rest of the round.
func (c *conn) sendLong(budget *int) bool {
	*budget -= c.out.reply.Len()
	return *budget >= 0 && c.member.sealed == nil && c.client.Complete() && c.send()
}

// tryParts is try for a reply that refers to large values.
func (o *output) tryParts(fd uintptr) (all bool) {
	for o.sent < o.reply.Len() {
		var room [16][]byte
		n, errno := writeParts(fd, o.unsent(room[:0]))
		if errno == syscall.EINTR {
			continue
		}
		if errno != 0 {
			return false
		}
		o.written(n)
		o.sent += n
	}
	o.release()
	return true
}
