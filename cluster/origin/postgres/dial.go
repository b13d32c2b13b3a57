package postgres

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/catalog"
	"duva/cluster/origin/postgres/pgwire"
	"duva/config"
	"duva/config/pgurl"
)

// database is a PostgreSQL database. It opens connections as libpq does.
type database struct {
	target  *pgurl.Target
	running context.Context

	replication bool // see pgwire.Login

	mu       sync.Mutex
	timedOut map[pgurl.Host]bool // hosts that timed out on their last attempt
	reserve  catalog.Reserve
}

// Driver is the driver.Driver for libpq connection URLs.
func Driver(running context.Context, url string) (driver.Dialer, error) {
	target, err := parseTarget(url)
	return (&database{target: target, running: running, timedOut: map[pgurl.Host]bool{}}).dial, err
}

// parseTarget completes a URL from the environment and the service file.
func parseTarget(url string) (*pgurl.Target, error) {
	target, err := pgurl.Parse(url, os.Getenv, account())
	if err == nil && target.Service != "" {
		target, err = pgurl.ParseService(url, target.Service, readServices(), os.Getenv, account())
	}
	return target, err
}

// endpoint is one address of a host.
type endpoint struct {
	pgurl.Host
	network, address string
}

// finalError is a login error, such as a wrong or missing password, after which no further hosts are tried.
type finalError struct{ error }

func (f finalError) Unwrap() error { return f.error }

// dial connects to the first server that satisfies the URL's target_session_attrs.
func (p *database) dial() (driver.Conn, error) {
	kinds := []string{p.target.Kind}
	if p.target.Kind == "prefer-standby" {
		kinds = []string{"standby", "any"}
	}
	var errs hostErrors
	for _, kind := range kinds {
		errs = nil
		for _, i := range p.order() {
			c, err := p.dialHost(i, kind)
			if err == nil {
				return c, nil
			}
			if errs = append(errs, hostError{p.target.Hosts[i], err}); errors.As(err, &finalError{}) {
				return nil, errs
			}
		}
	}
	return nil, errs
}

// order returns the host indexes in the order to try them. Hosts that timed out come last. Otherwise clients would wait
// for them every time the pool replaces a connection.
func (p *database) order() []int {
	all := make([]int, len(p.target.Hosts))
	for i := range all {
		all[i] = i
	}
	if p.target.Shuffled {
		all = mathrand.Perm(len(all))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	slow := func(i int) bool { return p.timedOut[p.target.Hosts[i]] }
	return append(slices.DeleteFunc(slices.Clone(all), slow),
		slices.DeleteFunc(all, func(i int) bool { return !slow(i) })...)
}

// hostErrors is the error from dial. It holds the failure of each host that was tried.
type hostErrors []hostError

type hostError struct {
	host pgurl.Host
	err  error
}

func (all hostErrors) Error() string {
	if !slices.ContainsFunc(all, func(f hostError) bool { return f.err.Error() != all[0].err.Error() }) {
		return all[0].err.Error()
	}
	var texts []string
	for _, f := range all {
		_, address := f.host.Address()
		texts = append(texts, address+": "+f.err.Error())
	}
	return strings.Join(texts, "; ")
}

// dialHost connects to the first address of host i whose server matches kind, a target_session_attrs value.
func (p *database) dialHost(i int, kind string) (c *conn, err error) {
	all, err := p.resolve(i)
	for _, e := range all {
		if c, err = p.dialAddress(e, kind); err == nil || errors.As(err, &finalError{}) {
			break
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timedOut[p.target.Hosts[i]] = errors.Is(err, outbound.ErrNoAnswer)
	return c, err
}

// connectContext returns the context for one connection attempt.
func (p *database) connectContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(p.running, cmp.Or(p.target.Timeout, outbound.ConnectTime))
}

// resolve returns the addresses of a host.
func (p *database) resolve(i int) (all []endpoint, err error) {
	h := p.target.Hosts[i]
	name := h.Name
	if p.target.Addresses != nil {
		name = cmp.Or(p.target.Addresses[i], name)
	}
	if network, address := h.Address(); name == h.Name && h.Socket() {
		return []endpoint{{h, network, address}}, nil
	}
	ctx, cancel := p.connectContext()
	defer cancel()
	numbers, err := net.DefaultResolver.LookupHost(ctx, name)
	for _, number := range numbers {
		all = append(all, endpoint{h, "tcp", net.JoinHostPort(number, h.Port)})
	}
	if p.target.Shuffled {
		mathrand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	}
	return all, outbound.Reason(err)
}

// dialAddress opens a session, and checks that its server matches kind.
func (p *database) dialAddress(e endpoint, kind string) (*conn, error) {
	ctx, cancel := p.connectContext()
	defer cancel()
	secure := e.network != "unix" && p.target.TLS != "disable" && p.target.TLS != "allow"
	c, err := p.logIn(ctx, e, secure)
	if errors.As(err, &tlsModeError{}) && e.network != "unix" && (p.target.TLS == "allow" || p.target.TLS == "prefer") {
		var second error
		if c, second = p.logIn(ctx, e, !secure); second == nil || second.Error() == err.Error() {
			err = second
		} else {
			err = fmt.Errorf("%w; %s TLS: %w", err, map[bool]string{true: "without", false: "with"}[secure], second)
		}
	}
	if err != nil {
		return nil, err
	}
	deadline, _ := ctx.Deadline()
	session := &pgwire.Session{Login: c.login}
	err = c.run(session, deadline)
	if reason := session.Mismatch(kind); err == nil && reason != "" {
		err = fmt.Errorf("%s, but the URL has target_session_attrs=%s", reason, p.target.Kind)
	}
	c.pooled, c.standby, c.server = !session.Direct, session.Standby, session.Server
	if err == nil && c.standby {
		err = c.askLineage()
	}
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// tlsModeError is a login error that may go away with the opposite choice of TLS or plaintext.
type tlsModeError struct{ error }

func (o tlsModeError) Unwrap() error { return o.error }

// logIn connects to an address and authenticates. If secure is set, it asks for TLS.
func (p *database) logIn(ctx context.Context, e endpoint, secure bool) (*conn, error) {
	nc, binding, err := p.connect(ctx, e, secure)
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: outbound.NewConn(p.running, nc), at: e, db: p, ready: map[pgwire.Source]*prepared{}}
	nonce := make([]byte, 24)
	_, _ = rand.Read(nonce) // it never fails
	file, ignored := readPasswords(p.target.PasswordFile)
	c.login = &pgwire.Login{Target: p.target, Password: p.target.Password(e.Host, file), Nonce: nonce, Binding: binding}
	c.login.Replication = p.replication
	deadline, _ := ctx.Deadline()
	if err = c.run(c.login, deadline); err == nil {
		return c, nil
	}
	_ = c.Conn.Close()
	const notReady = "57P03" // the server is starting, recovering or shutting down
	switch answer, refused := err.(*pgwire.Error); {
	case refused && answer.Code == notReady:
		return nil, err
	case refused && !c.login.Accepted && c.secure() == secure:
		return nil, finalError{tlsModeError{c.login.Explain(err)}}
	case refused:
		return nil, finalError{c.login.Explain(err)}
	case err == pgwire.ErrNoPassword:
		return nil, finalError{cmp.Or(ignored, err)}
	}
	return nil, err
}

// connect opens a socket to e. With TLS, binding is the hash of the server's certificate, for channel binding.
func (p *database) connect(ctx context.Context, e endpoint, secure bool) (nc net.Conn, binding []byte, err error) {
	keep := p.target.KeepAlive
	d := net.Dialer{KeepAliveConfig: net.KeepAliveConfig{
		Enable: !keep.Off, Idle: keep.Idle, Interval: keep.Interval, Count: keep.Count,
	}}
	if keep.Off {
		d.KeepAlive = -1
	}
	if nc, err = d.DialContext(ctx, e.network, e.address); err != nil || !secure {
		return nc, nil, outbound.Reason(err)
	}
	upgraded, binding, err := p.upgrade(ctx, nc, e.Host)
	if err != nil {
		_ = nc.Close()
	}
	return upgraded, binding, err
}

// inHome returns the name of a file in the user's home directory, or "" if there is no such directory.
func inHome(name string) string {
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(home, name)
}

// readPasswords returns the contents of the password file, or "" if there is none. It returns an error if the file
// exists but can't be used.
func readPasswords(name string) (text string, ignored error) {
	name = cmp.Or(name, inHome(".pgpass"))
	info, err := os.Stat(name)
	if err != nil {
		return "", nil
	}
	if info.Mode().Perm()&0o077 != 0 {
		return "", fmt.Errorf("others can read the password file %s; use chmod 600", name)
	}
	return readPlainText(name)
}

// readPlainText reads a text file that was saved by an editor; see config.PlainText.
func readPlainText(name string) (string, error) {
	data, err := os.ReadFile(name)
	if err != nil {
		return "", err
	}
	text, err := config.PlainText(data)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", name, err)
	}
	return text, nil
}

// readServices returns the contents of the user's and the system's service files, skipping any that can't be read.
func readServices() (texts []string) {
	system := filepath.Join(cmp.Or(os.Getenv("PGSYSCONFDIR"), "/etc/postgresql-common"), "pg_service.conf")
	for _, name := range []string{cmp.Or(os.Getenv("PGSERVICEFILE"), inHome(".pg_service.conf")), system} {
		if text, err := readPlainText(name); err == nil {
			texts = append(texts, text)
		}
	}
	return texts
}

// account returns the name of the operating system user that runs this process.
func account() string {
	u, err := user.Current()
	if err != nil {
		return ""
	}
	return u.Username
}
