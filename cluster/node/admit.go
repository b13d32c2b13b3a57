package node

import (
	"net/netip"

	"duva/config"
)

// denied is Redis's reply to a client that protected mode refuses.
const denied = "-DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the " +
	"default user. In this mode connections are only accepted from the loopback interface. If you want to connect " +
	"from external computers to Redis you may adopt one of the following solutions: 1) Just disable protected mode " +
	"sending the command 'CONFIG SET protected-mode no' from the loopback interface by connecting to Redis from the " +
	"same host the server is running, however MAKE SURE Redis is not publicly accessible from internet if you do " +
	"so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just disable the protected mode " +
	"by editing the Redis configuration file, and setting the protected mode option to 'no', and then restarting " +
	"the server. 3) If you started the server manually just for testing, restart it with the '--protected-mode no' " +
	"option. 4) Setup a an authentication password for the default user. NOTE: You only need to do one of the above " +
	"things in order for the server to start accepting connections from the outside.\r\n"

// deniedInContainer begins like denied, by which clients recognize it.
const deniedInContainer = "-DENIED Redis is running in protected mode because protected mode is enabled and no " +
	"password is set for the default user. " + config.ProtectedInContainer + "\r\n"

// Admit reports whether a client may connect from the given address. It returns "" if so, and otherwise the reply to
// send before the connection is closed. Protected mode refuses clients of other hosts while no password is set.
func (n *Node) Admit(remote string) (refusal string) {
	cfg := n.Config()
	if !cfg.ProtectedMode || !n.Users().Default().NeedsNoPassword() || local(remote) {
		return ""
	}
	n.Rejected.Add(1)
	if cfg.Image != "" {
		return deniedInContainer
	}
	return denied
}

// local reports whether a client runs on this host. An address that is not an IP address belongs to a Unix socket.
func local(remote string) bool {
	a, err := netip.ParseAddrPort(remote)
	return err != nil || a.Addr().Unmap().IsLoopback()
}
