package netio

import (
	"syscall"

	"duva/cluster/internal/ledger"
)

// Linux lets the socket of a stalled subscriber fill with megabytes of messages, and charges them to the container.
// So the more subscribers there are, the less a new one may leave unsent in its socket. Further messages wait in its
// inbox, which shares them with the others. Bytes on their way do not count, so distant subscribers keep their rate.
const (
	leastUnsent = 128 << 10
	usualUnsent = 4 << 20 // the default of net.ipv4.tcp_wmem allows no more

	tcpNotSentLowWater = 25 // TCP_NOTSENT_LOWAT of linux/tcp.h
)

// unsentLimit returns the limit for the newest of so many subscribers, or 0 if it needs none.
func unsentLimit(maxMemory, subscribers int64) int {
	share := ledger.SocketsShare(maxMemory) / subscribers
	if maxMemory == 0 || share >= usualUnsent {
		return 0
	}
	return int(max(share, leastUnsent))
}

// noticeSubscriber follows the commands of a client, and limits its socket after its first subscription.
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

// restoreSocket follows input, and lifts the limit for good. No command runs while a write blocks, so with a small
// socket a further SUBSCRIBE would soon come too late for its messages.
func (c *conn) restoreSocket() {
	if c.narrow {
		c.narrow = false
		c.limitUnsent(0) // the default of the system
	}
}

// limitUnsent ignores errors, because the connection works without the limit. A Unix socket is small anyway.
func (c *conn) limitUnsent(bytes int) {
	set := func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpNotSentLowWater, bytes) }
	if c.nc == nil {
		set(uintptr(c.member.seat.fd))
	} else if raw, err := transport(c.nc).(syscall.Conn).SyscallConn(); err == nil {
		_ = raw.Control(set)
	}
}
