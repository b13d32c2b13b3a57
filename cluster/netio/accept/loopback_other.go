//go:build !linux

package accept

import "net"

// ListenOnLoopback returns nil, because other systems have different rules for sharing a port.
func ListenOnLoopback(net.Listener) (net.Listener, error) { return nil, nil }
