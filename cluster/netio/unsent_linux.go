package netio

import (
	"syscall"

	"duva/cluster/node/ledger"
)

// Linux lets a stalled subscriber's socket fill with megabytes of messages, and charges that memory to the container.
// So the more subscribers there are, the less unsent data a new one may have in its socket. Further messages wait in
// its inbox, where their memory is shared with other subscribers. Bytes in flight do not count, so distant subscribers
// keep their throughput.
const (
	minUnsent   = 128 << 10
	usualUnsent = 4 << 20 // the maximum with the default net.ipv4.tcp_wmem

	tcpNotSentLowWater = 25 // TCP_NOTSENT_LOWAT in linux/tcp.h
)

// unsentLimit returns the limit for a new subscriber, given the number of subscribers including it, or 0 if no limit is
// needed.
func unsentLimit(maxMemory, subscribers int64) int {
	share := ledger.SocketsShare(maxMemory) / subscribers
	if maxMemory == 0 || share >= usualUnsent {
		return 0
	}
	return int(max(share, minUnsent))
}

// noticeSubscriber is called after a client's commands. It limits the client's socket after its first subscription.
func (c *conn) noticeSubscriber() {
	if c.subscriber || !c.client.Subscribed() {
		return
	}
	c.subscriber = true
	if limit := unsentLimit(c.srv.node.Config().MaxMemory, c.srv.subscribers.Add(1)); limit != 0 {
		c.narrow = true
		c.limitUnsent(limit)
		c.client.ExemptUnsent(usualUnsent - limit)
	}
}

// restoreSocket is called when the client sends input, and permanently lifts the limit. No command runs while a write
// is blocked, so with a small socket buffer, another SUBSCRIBE could easily run too late to get its messages.
func (c *conn) restoreSocket() {
	if c.narrow {
		c.narrow = false
		c.limitUnsent(0) // 0 selects the system default
	}
}

// limitUnsent sets TCP_NOTSENT_LOWAT. It ignores errors, because the connection works without the limit, and a Unix
// socket's buffer is small anyway.
func (c *conn) limitUnsent(bytes int) {
	set := func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpNotSentLowWater, bytes) }
	if c.nc == nil {
		set(uintptr(c.member.seat.fd))
	} else if raw, err := transport(c.nc).(syscall.Conn).SyscallConn(); err == nil {
		_ = raw.Control(set)
	}
}
