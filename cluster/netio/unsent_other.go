//go:build !linux

package netio

// noticeSubscriber does nothing: the sockets of subscribers keep the size that this system gives them.
func (*conn) noticeSubscriber() {}

func (*conn) restoreSocket() {}
