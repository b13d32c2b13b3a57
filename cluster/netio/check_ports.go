package netio

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"syscall"

	"duva/cluster/cli/admincli"
	"duva/cluster/netio/outbound"
	"duva/config"
)

// A server may be running or starting on the addresses that Check tests. So Check never listens on those addresses
// themselves. It listens on a free port of the same host, and on another file in the same directory.

// CheckPorts returns the errors that startup would get when opening its TCP ports. A port that is in use is only a
// warning, because the server that holds it may be about to stop.
func CheckPorts(cfg *config.Config) (errs []error) {
	var peers []config.Endpoint
	if cfg.Member() {
		peers = cfg.PeerEndpoints()
	}
	c := portCheck{cfg: cfg, serverRuns: sync.OnceValue(func() bool { return admincli.Responds(cfg) })}
	c.try("port", cfg.Endpoints())
	if len(c.opened) == 0 && len(c.errs) == 0 && cfg.UnixSocket == "" {
		c.add(errors.New("bind: there is no address to listen on"))
	}
	c.try("http-port", cfg.HTTPEndpoints())
	c.try("cluster-port", peers)
	c.try("sentinel-port", cfg.SentinelEndpoints())
	return c.errs
}

// portCheck simulates startup, opening one address after another.
type portCheck struct {
	cfg    *config.Config
	opened []opening // the addresses that startup would have opened so far
	errs   []error

	serverRuns func() bool // whether a server answers on the client port
}

// opening is an address, and the name of the setting that supplies its port.
type opening struct {
	setting string
	at      netip.AddrPort
}

// add records err, unless it is a duplicate.
func (c *portCheck) add(err error) {
	if !slices.ContainsFunc(c.errs, func(known error) bool { return known.Error() == err.Error() }) {
		c.errs = append(c.errs, err)
	}
}

// try checks the addresses of one setting.
func (c *portCheck) try(setting string, endpoints []config.Endpoint) {
	for _, e := range endpoints {
		if e.Network == "unix" {
			continue
		}
		if err := c.open(setting, e); err != nil && !e.Optional {
			c.add(err)
		}
	}
}

// open returns the error that startup would get for an address. It also records the address, to detect conflicts with
// later ones.
func (c *portCheck) open(setting string, e config.Endpoint) error {
	host, port, _ := net.SplitHostPort(e.Address)
	if setting == "port" && e.TLS {
		setting = "tls-port"
	}
	l, err := open(config.Endpoint{Network: e.Network, Address: net.JoinHostPort(host, "0")}, c.cfg, nil)
	if err != nil {
		hosts := "bind"
		if setting == "http-port" {
			hosts = "http-bind"
		}
		return fmt.Errorf("%s: %w", hosts, refused(config.Endpoint{Address: host}, err))
	}
	_ = l.Close()
	at, err := netip.ParseAddrPort(net.JoinHostPort(l.Addr().(*net.TCPAddr).IP.String(), port))
	if err != nil {
		return fmt.Errorf("%s: %s is not a valid port: choose another one", setting, port)
	}
	for _, o := range c.opened {
		if overlap(o.at, at) {
			return fmt.Errorf("%s: %s already uses %s: choose another port or address", setting, o.setting, o.at)
		}
	}
	c.opened = append(c.opened, opening{setting, at})
	switch err := probe(e.Network, at); {
	case errors.Is(err, errAddressInUse) && e.Optional:
	// With --strict, a warning would fail every check that precedes a restart, so this is only a note.
	case errors.Is(err, errAddressInUse) && c.cfg.Strict && c.serverRuns():
		c.cfg.Notes = append(c.cfg.Notes, fmt.Sprintf("%s: %s is in use by the running server", setting, at))
	case errors.Is(err, errAddressInUse):
		const inUse = "%s: %s is in use; stop the program that is listening there before you start this server"
		c.cfg.Warnings = append(c.cfg.Warnings, fmt.Sprintf(inUse, setting, at))
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%s: this user is not allowed to listen on %s: choose a port above 1023", setting, at)
	}
	return nil
}

// overlap reports whether the OS would refuse to listen on both addresses at once. Only Linux treats a specific address
// as conflicting with the wildcard address.
func overlap(a, b netip.AddrPort) bool {
	if a.Port() == 0 || a.Port() != b.Port() || a.Addr().Is4() != b.Addr().Is4() {
		return false
	}
	return a == b || runtime.GOOS == "linux" && (a.Addr().IsUnspecified() || b.Addr().IsUnspecified())
}

// probe binds a socket to an address and closes it without listening. It returns the error from bind.
func probe(network string, at netip.AddrPort) (result error) {
	lc := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		_ = c.Control(func(fd uintptr) { result = bindOnly(fd, at) })
		return errors.ErrUnsupported // any error stops Listen before it listens
	}}
	lc.SetMultipathTCP(false)
	_, _ = lc.Listen(context.Background(), network, at.String())
	return result
}

// CheckSocket returns the error that startup would get when opening its Unix socket.
func CheckSocket(cfg *config.Config) error {
	path, limit := outbound.FileAddress(cfg.UnixSocket), len(syscall.RawSockaddrUnix{}.Path)
	if len(path) >= limit {
		return fmt.Errorf("the path is too long: it must be shorter than %d bytes", limit)
	}
	if info, err := os.Lstat(path); err == nil && info.Mode().Type() != fs.ModeSocket {
		return fmt.Errorf("%s exists and is not a socket: move it away, or choose another path", path)
	}
	beside := filepath.Join(filepath.Dir(path), "~"+rand.Text())
	l, err := open(config.Endpoint{Network: "unix", Address: beside[:min(len(beside), limit-1)]}, cfg, nil)
	if err != nil {
		return err
	}
	return l.Close()
}
