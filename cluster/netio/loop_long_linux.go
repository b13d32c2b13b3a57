package netio

import "syscall"

// longTurnBytes limits how many bytes of long replies a loop writes to one client per turn (one pass over its ready
// sockets). A client that needs more is moved to a goroutine, so that it does not delay the others.
const longTurnBytes = 2 << 20

// sendLong tries to write the part of a long reply that Client.Emit has just produced, and subtracts its length from
// the budget. It reports whether the loop may continue with the rest.
func (c *conn) sendLong(budget *int) bool {
	*budget -= c.out.reply.Len()
	return *budget >= 0 && c.member.sealed == nil && c.client.Complete() && c.send()
}

// tryParts is like output.try, for a reply that references large values instead of copying them.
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
