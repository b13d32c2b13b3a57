//go:build !linux

package netio

// noticeSubscriber does nothing. On this system, subscribers' sockets keep their default buffer size.
func (*conn) noticeSubscriber() {}

func (*conn) restoreSocket() {}
