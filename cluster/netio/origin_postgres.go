package netio

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/pgwire"
	"duva/config/pgurl"
)

// postgres is a PostgreSQL database.
type postgres struct {
	target  *pgurl.Target
	running context.Context
}

func postgresDialer(running context.Context, url string) (dialer, error) {
	target, err := pgurl.Parse(url, os.Getenv, account())
	return (&postgres{target, running}).dial, err
}

// postgresConn is a connection to a PostgreSQL server.
type postgresConn struct {
	wire
	host  pgurl.Host
	login *pgwire.Login
	ready map[pgwire.Source]*pgwire.Statements
	pool  *postgres
}

// dial opens a connection to the first host that answers.
func (p *postgres) dial() (originConn, error) {
	var c *postgresConn
	var err error
	ctx, cancel := context.WithTimeout(p.running, originConnect)
	defer cancel()
	for _, h := range p.target.Hosts {
		c, err = p.dialHost(ctx, h)
		var answer *pgwire.Error
		if err == nil || ctx.Err() != nil || errors.As(err, &answer) {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	return c, nil
}

func (p *postgres) dialHost(ctx context.Context, h pgurl.Host) (*postgresConn, error) {
	file, err := readPasswords(p.target.PasswordFile)
	if err != nil {
		return nil, err
	}
	nc, binding, err := p.reach(ctx, h)
	if err != nil {
		return nil, err
	}
	c := &postgresConn{wire: newWire(p.running, nc), host: h, pool: p, ready: map[pgwire.Source]*pgwire.Statements{}}
	nonce := make([]byte, 24)
	_, _ = rand.Read(nonce) // it never fails
	c.login = &pgwire.Login{Target: p.target, Password: p.target.Password(h, file), Nonce: nonce, Binding: binding}
	deadline, _ := ctx.Deadline()
	if err := c.talk(c.login, func() time.Time { return deadline }); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

// prepare returns the statements of a line. refused is set if the server does not accept them, and err if the connection has
// failed.
func (c *postgresConn) prepare(source pgwire.Source, deadline time.Time) (ready *pgwire.Statements, refused, err error) {
	if ready = c.ready[source]; ready != nil {
		return ready, nil, nil
	}
	prepare := &pgwire.Prepare{Source: source}
	if err = c.talk(prepare, func() time.Time { return deadline }); err != nil {
		return nil, nil, err
	}
	if prepare.Err == nil {
		c.ready[source] = prepare.Statements
	}
	return prepare.Statements, prepare.Err, nil
}

// reach connects to a host, with TLS if the settings say so. binding is the hash of the server's certificate.
func (p *postgres) reach(ctx context.Context, h pgurl.Host) (nc net.Conn, binding []byte, err error) {
	network, address := h.Address()
	if nc, err = (&net.Dialer{}).DialContext(ctx, network, address); err != nil {
		return nil, nil, originReason(err)
	}
	if h.Socket() || p.target.TLS == "disable" {
		return nc, nil, nil
	}
	secure, binding, err := p.secure(ctx, nc, h)
	if err != nil {
		_ = nc.Close()
		return nil, nil, originReason(err)
	}
	return secure, binding, nil
}

// secure asks the server for TLS and does the handshake.
func (p *postgres) secure(ctx context.Context, nc net.Conn, h pgurl.Host) (net.Conn, []byte, error) {
	defer interrupt(ctx, nc)()
	if _, err := nc.Write(pgwire.AppendTLSRequest(nil)); err != nil {
		return nil, nil, err
	}
	var answer [1]byte // a longer read could accept bytes that somebody has sent before the handshake
	if _, err := io.ReadFull(nc, answer[:]); err != nil {
		return nil, nil, err
	}
	if answer[0] != 'S' {
		if p.target.TLS != "prefer" {
			return nil, nil, fmt.Errorf("the server has no TLS, but sslmode=%s demands it", p.target.TLS)
		}
		return nc, nil, nil
	}
	cfg, err := originTLS(p.target, h)
	if err != nil {
		return nil, nil, err
	}
	t := tls.Client(nc, cfg)
	if err := t.HandshakeContext(ctx); err != nil {
		return nil, nil, err
	}
	return t, pgwire.CertificateHash(t.ConnectionState().PeerCertificates[0]), nil
}

// originTLS returns the settings of a handshake. Only verify-ca and verify-full check the certificate, and only the
// latter its name.
func originTLS(t *pgurl.Target, h pgurl.Host) (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: h.Name, InsecureSkipVerify: t.TLS != "verify-full"}
	if t.Roots != "" {
		var err error
		if cfg.RootCAs, err = readRoots(t.Roots); err != nil {
			return nil, err
		}
	}
	if t.Certificate != "" {
		pair, err := tls.LoadX509KeyPair(t.Certificate, t.Key)
		if err != nil {
			return nil, err
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	if t.TLS == "verify-ca" {
		cfg.VerifyConnection = func(s tls.ConnectionState) error {
			between := x509.NewCertPool()
			for _, c := range s.PeerCertificates[1:] {
				between.AddCert(c)
			}
			_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: cfg.RootCAs, Intermediates: between})
			return err
		}
	}
	return cfg, nil
}

// load implements originConn.
func (c *postgresConn) load(batch []*originLoad) (rest []*originLoad, err error) {
	ready, refused, err := c.prepare(batch[0].line.source, batch[0].deadline)
	if refused != nil {
		fail(batch, nil, refused)
		return nil, nil
	}
	if err != nil {
		return batch, err
	}
	l := &pgwire.Loads{Statements: ready}
	for _, b := range batch {
		l.Keys = append(l.Keys, b.key)
	}
	n := 0
	err = c.talk(l, func() time.Time {
		for ; n < len(l.Answers); n++ {
			batch[n].done(l.Answers[n].Found, l.Answers[n].Err)
		}
		return batch[min(n, len(batch)-1)].deadline
	})
	c.used = c.used || err == nil
	if errors.Is(err, errNoAnswer) {
		go c.cancel()
	}
	return batch[n:], err
}

// store implements originConn. Stores have statements of their own, so that loads work while the setup allows no writes.
func (c *postgresConn) store(s *originStore) error {
	source := s.line.source
	source.Write, source.Name = true, source.Name+"w"
	ready, refused, err := c.prepare(source, s.deadline)
	if refused != nil {
		if r, ok := errors.AsType[origin.Refused](refused); ok { // the database has not seen a write yet, so it has refused none
			refused = origin.Unwritable(r)
		}
		fail(nil, []*originStore{s}, refused)
		return nil
	}
	if err != nil {
		return err
	}
	talk := &pgwire.Stores{Statements: ready, Outbox: s.outbox, From: s.from, To: s.to, Writes: s.writes, Now: time.Now()}
	err = c.talk(talk, func() time.Time { return s.deadline })
	c.used = c.used || err == nil
	if err == nil && origin.IsUnwritable(talk.Err) { // the writes count as sent only if an earlier attempt may have stored them
		fail(nil, []*originStore{s}, talk.Err)
		return nil
	}
	s.sent = true
	if err == nil {
		s.done(talk.Refused, talk.Err)
	} else if errors.Is(err, errNoAnswer) {
		go c.cancel()
	}
	return err
}

// talk carries out a Talk. It calls deadline at the beginning and after each piece of input. The result is the time at which the
// next read must end.
func (c *postgresConn) talk(t pgwire.Talk, deadline func() time.Time) error {
	c.out = t.Begin(c.out[:0])
	var until time.Time
	for {
		if d := deadline(); d != until {
			until = d
			_ = c.SetDeadline(until)
		}
		if c.running.Err() != nil {
			return net.ErrClosed // SetDeadline may have replaced the deadline that ends the connection
		}
		if len(c.out) > 0 {
			if _, err := c.Write(c.out); err != nil {
				return originReason(err)
			}
		}
		if err := c.more(); err != nil {
			return err
		}
		used, out, done, err := pgwire.Continue(t, c.in, c.out[:0])
		c.out = out
		if c.in = append(c.in[:0], c.in[used:]...); len(c.in) == 0 && cap(c.in) > peakBytes {
			c.in = nil
		}
		if err != nil || done {
			deadline()
			return err
		}
	}
}

// more reads more input.
func (c *postgresConn) more() error {
	c.in = slices.Grow(c.in, max(4096, len(c.in)/2))
	return c.fill()
}

// peakBytes is the size of the input buffer that an idle connection may keep.
const peakBytes = 64 << 10

// cancel ends the statement that the server still runs for a closed connection.
func (c *postgresConn) cancel() {
	message := c.login.Cancel()
	if message == nil {
		return
	}
	ctx, cancel := context.WithTimeout(c.running, originConnect)
	defer cancel()
	nc, _, err := c.pool.reach(ctx, c.host)
	if err != nil {
		return // the server notices the end of the connection itself, later
	}
	_, _ = nc.Write(message)
	_ = nc.Close()
}

func originReason(err error) error {
	if errors.Is(err, syscall.ECONNREFUSED) {
		return syscall.ECONNREFUSED
	}
	return reasonOf(err)
}

// readPasswords returns the text of the password file, or "" if there is none.
func readPasswords(name string) (string, error) {
	if name == "" {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", nil
		}
		name = filepath.Join(home, ".pgpass")
	}
	info, err := os.Stat(name)
	if err != nil {
		return "", nil
	}
	if info.Mode().Perm()&0o077 != 0 {
		return "", fmt.Errorf("others can read the password file %s; use chmod 600", name)
	}
	text, err := os.ReadFile(name)
	return string(text), err
}

// account returns the name of the user who runs the server.
func account() string {
	u, err := user.Current()
	if err != nil {
		return ""
	}
	return u.Username
}
