package netio

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"os/user"
	"slices"
	"strconv"
	"syscall"

	"duva/cluster/netio/outbound"
	"duva/config"
)

// Listeners are the open sockets of a server that accept connections.
type Listeners []net.Listener

var errNoListeners = errors.New("no address to listen on")

// Listen opens all addresses of the configuration. If one has port 0, the system chooses a free one: see Port.
func Listen(cfg *config.Config, log *slog.Logger) (Listeners, error) {
	ls, err := openAll(cfg.Endpoints(), cfg, log)
	if err == nil && len(ls) == 0 {
		return nil, errNoListeners
	}
	return ls, err
}

func openAll(endpoints []config.Endpoint, cfg *config.Config, log *slog.Logger) (Listeners, error) {
	var ls Listeners
	for _, e := range endpoints {
		l, err := open(e, cfg, log)
		if err != nil && e.Optional {
			log.Warn("cannot listen on an optional address", "address", e.Address, "error", err)
			continue
		}
		if err != nil {
			ls.Close()
			return nil, refused(e, err)
		}
		ls = append(ls, l)
		if err := setBacklog(plain(l), cfg.TCPBacklog); err != nil {
			log.Warn("cannot set tcp-backlog", "address", e.Address, "error", err)
		}
	}
	return ls, nil
}

// refused explains why the server cannot listen on an address.
func refused(e config.Endpoint, err error) error {
	switch {
	case errors.Is(err, ErrTLSFiles):
		return err
	case errors.Is(err, errAddressInUse) && e.Network != "unix":
		return fmt.Errorf("another program is listening on %s: stop it, or choose another port (%w)", e.Address,
			errAddressInUse)
	case errors.Is(err, errNoSuchAddress):
		return fmt.Errorf("this machine does not have the address %s; use one of its own addresses", e.Address)
	}
	return fmt.Errorf("listen on %s: %w", e.Address, err)
}

// plain returns the system's listener inside a TLS listener.
func plain(l net.Listener) net.Listener {
	if t, ok := l.(*tlsListener); ok {
		return t.Listener
	}
	return l
}

func open(e config.Endpoint, cfg *config.Config, log *slog.Logger) (net.Listener, error) {
	if e.Network == "unix" {
		return openUnixFor(e.Address, fs.FileMode(cfg.UnixSocketPerm), cfg.UnixSocketGroup)
	}
	var lc net.ListenConfig
	if slices.Contains(cfg.Endpoints(), e) {
		lc.KeepAlive = -1         // the server sets tcp-keepalive
		lc.SetMultipathTCP(false) // it makes each accept slower, and its connections do not inherit all options
	}
	l, err := lc.Listen(context.Background(), e.Network, e.Address)
	if err != nil || !e.TLS {
		return l, err
	}
	t, err := secure(l, cfg, log)
	if err != nil {
		_ = l.Close()
		return nil, err
	}
	return t, nil
}

// openUnixFor is openUnix for a socket that belongs to a group; "": that of the process.
func openUnixFor(path string, perm fs.FileMode, group string) (net.Listener, error) {
	if group == "" {
		return openUnix(path, perm)
	}
	found, err := user.LookupGroup(group)
	if err != nil {
		return nil, fmt.Errorf("unixsocketgroup: %w", err)
	}
	l, err := openUnix(path, perm&^0o070) // the group of the process must not connect meanwhile
	if err != nil {
		return nil, err
	}
	id, err := strconv.Atoi(found.Gid)
	if err == nil {
		err = os.Lchown(l.Addr().String(), -1, id)
	}
	if err == nil && perm != 0 {
		err = os.Chmod(l.Addr().String(), perm)
	}
	if err != nil {
		_ = l.Close()
		return nil, fmt.Errorf("unixsocketgroup: %w", err)
	}
	return l, nil
}

// openUnix opens a Unix socket. If a killed server has left its socket at the path, openUnix replaces it.
// Any other file at the path stays, and is an error.
func openUnix(path string, perm fs.FileMode) (net.Listener, error) {
	path = outbound.FileAddress(path)
	l, err := bindUnix(path, perm)
	if errors.Is(err, errAddressInUse) && abandoned(path) {
		if err := os.Remove(path); err != nil {
			return nil, err
		}
		l, err = bindUnix(path, perm)
	}
	if err != nil {
		return nil, err
	}
	if perm != 0 {
		if err := os.Chmod(path, perm); err != nil { // because the umask may have removed some permissions
			_ = l.Close()
			return nil, err
		}
	}
	return l, nil
}

// unixListener removes its socket file on Close, unless another server has replaced the file.
type unixListener struct {
	*net.UnixListener
	file fs.FileInfo
}

func (l *unixListener) Close() error {
	path := l.Addr().String()
	if now, err := os.Lstat(path); err == nil && os.SameFile(now, l.file) {
		_ = os.Remove(path)
	}
	return l.UnixListener.Close()
}

// bindUnix makes the socket and its file. If perm is not 0, the file never has more permissions than perm:
// on Linux it inherits the permissions that the socket has before it is bound.
func bindUnix(path string, perm fs.FileMode) (*unixListener, error) {
	lc := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		if perm == 0 {
			return nil
		}
		return c.Control(func(fd uintptr) { restrict(fd, perm) })
	}}
	l, err := lc.Listen(context.Background(), "unix", path)
	if err != nil {
		return nil, err
	}
	file, err := os.Lstat(path)
	if err != nil {
		_ = l.Close()
		return nil, err
	}
	u := l.(*net.UnixListener)
	u.SetUnlinkOnClose(false)
	return &unixListener{u, file}, nil
}

// abandoned reports whether there is a socket at path on which certainly no server listens.
func abandoned(path string) bool {
	info, err := os.Lstat(path)
	if err != nil || info.Mode().Type() != fs.ModeSocket {
		return false
	}
	c, err := net.Dial("unix", path)
	if err == nil {
		_ = c.Close()
	}
	return outbound.NobodyListens(err)
}

// addresses returns the client's and the server's address as Redis shows them. For a Unix socket both are
// its path.
func addresses(nc net.Conn) (remote, local string) {
	if u, ok := nc.LocalAddr().(*net.UnixAddr); ok {
		return u.Name + ":0", u.Name + ":0"
	}
	return nc.RemoteAddr().String(), nc.LocalAddr().String()
}

// Addrs returns the addresses of all listeners.
func (ls Listeners) Addrs() []net.Addr {
	addrs := make([]net.Addr, len(ls))
	for i, l := range ls {
		addrs[i] = l.Addr()
	}
	return addrs
}

// Port returns the TCP port for clients without TLS, or 0 if there is none.
func (ls Listeners) Port() int {
	for _, l := range ls {
		_, secret := l.(*tlsListener)
		if tcp, ok := l.Addr().(*net.TCPAddr); ok && !secret {
			return tcp.Port
		}
	}
	return 0
}

// Close closes all listeners, and removes the files of Unix sockets.
func (ls Listeners) Close() {
	for _, l := range ls {
		_ = l.Close()
	}
}
