package netio

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"duva/cluster/origin"
	"duva/resp"
)

// redisServer is a Redis server, or another one with its protocol. A key has the same name there as here. It is loaded with
// PTTL and DUMP, so its type does not matter.
type redisServer struct {
	address string
	login   []byte      // the commands that begin a connection
	replies int         // their number
	tls     *tls.Config // nil: no TLS
	running context.Context
}

func redisDialer(running context.Context, url string) (dialer, error) {
	s, err := newRedisServer(url)
	if err != nil {
		return nil, err
	}
	s.running = running
	return s.dial, nil
}

// newRedisServer parses a URL like that of redis-cli: redis://user:password@host:port/database. With rediss the connection
// has TLS, and the parameters cacert, cert, key and insecure mean the same as the options of redis-cli.
func newRedisServer(text string) (*redisServer, error) {
	u, err := url.Parse(text)
	if err != nil {
		return nil, errors.New("the URL is wrong") // err would show its password
	}
	host, port := cmp.Or(u.Hostname(), "127.0.0.1"), cmp.Or(u.Port(), "6379")
	s := &redisServer{address: net.JoinHostPort(host, port)}
	begin := func(args ...string) {
		s.login = resp.AppendCommandString(s.login, args...)
		s.replies++
	}
	if password, ok := u.User.Password(); ok && u.User.Username() != "" {
		begin("AUTH", u.User.Username(), password)
	} else if ok {
		begin("AUTH", password)
	}
	if db := strings.Trim(u.Path, "/"); db != "" {
		begin("SELECT", db)
	}
	q := u.Query()
	if strings.EqualFold(u.Scheme, "rediss") {
		s.tls, err = redisTLS(host, q)
	}
	return s, err
}

// redisTLS returns the settings of a handshake for the parameters of a URL.
func redisTLS(host string, q url.Values) (cfg *tls.Config, err error) {
	cfg = &tls.Config{MinVersion: tls.VersionTLS12, ServerName: host, InsecureSkipVerify: q.Has("insecure")}
	if name := q.Get("cacert"); name != "" {
		if cfg.RootCAs, err = readRoots(name); err != nil {
			return nil, err
		}
	}
	if name := q.Get("cert"); name != "" {
		pair, err := readKeyPair(name, q.Get("key"))
		if err != nil {
			return nil, err
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	return cfg, nil
}

// redisConn is a connection to a Redis server.
type redisConn struct {
	wire
	server *redisServer
	buf    []byte // the memory of in
}

// dial opens a connection.
func (s *redisServer) dial() (originConn, error) {
	c, err := s.connect()
	if err != nil {
		return nil, err
	}
	return c, nil
}

func (s *redisServer) connect() (*redisConn, error) {
	ctx, cancel := context.WithTimeout(s.running, originConnect)
	defer cancel()
	nc, err := (&net.Dialer{}).DialContext(ctx, "tcp", s.address)
	if err != nil {
		return nil, originReason(err)
	}
	if s.tls != nil {
		t := tls.Client(nc, s.tls)
		if err := t.HandshakeContext(ctx); err != nil {
			_ = nc.Close()
			return nil, originReason(err)
		}
		nc = t
	}
	c := &redisConn{wire: newWire(s.running, nc), server: s}
	deadline, _ := ctx.Deadline()
	if err := c.begin(s.login, s.replies, deadline); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

// begin sends n commands that prepare the connection. It returns an error reply as the error.
func (c *redisConn) begin(commands []byte, n int, deadline time.Time) error {
	if err := c.send(commands, deadline); err != nil {
		return err
	}
	for range n {
		v, err := c.reply()
		if err != nil {
			return err
		}
		if v.Err() != "" {
			return errors.New(v.Err())
		}
	}
	return nil
}

// reply reads the next reply. Its memory is valid until the next call. The buffer grows with the bytes that arrive, not with the
// lengths that the server announces.
func (c *redisConn) reply() (resp.Value, error) { return c.replyWithin(math.MaxInt) }

// mostAnswer is the length of the longest reply to a command about the server itself, such as INFO, in bytes.
const mostAnswer = 1 << 20

// replyWithin is reply for replies with a limited length in bytes.
func (c *redisConn) replyWithin(most int) (resp.Value, error) {
	for {
		v, n, err := resp.Decode(c.in)
		if err == nil {
			c.in = c.in[n:]
			return v, nil
		}
		if err != resp.ErrShort {
			return v, err
		}
		if len(c.in) > most {
			return v, fmt.Errorf("%s sent a reply of more than %d bytes", c.server.address, most)
		}
		if err := c.more(); err != nil {
			return v, err
		}
	}
}

// more reads further input.
func (c *redisConn) more() error {
	if free := cap(c.in) - len(c.in); free < 4096 {
		c.buf = append(make([]byte, 0, max(16<<10, 2*len(c.in))), c.in...)
		c.in = c.buf
	}
	return c.fill()
}

// ask sends a command and returns its reply, or an error reply as the error.
func (c *redisConn) ask(args ...string) (resp.Value, error) {
	if err := c.send(resp.AppendCommandString(nil, args...), time.Now().Add(originConnect)); err != nil {
		return resp.Value{}, err
	}
	v, err := c.replyWithin(mostAnswer)
	if err == nil && v.Err() != "" {
		err = errors.New(v.Err())
	}
	return v, err
}

// ping implements originConn. A user without the right to PING gets a refusal, which shows as well that the server works.
func (c *redisConn) ping(deadline time.Time) error {
	if err := c.send(resp.AppendCommandString(c.out[:0], "PING"), deadline); err != nil {
		return err
	}
	v, err := c.replyWithin(mostAnswer)
	if code, _, _ := strings.Cut(v.Err(), " "); err == nil && (code == "LOADING" || code == "MASTERDOWN" || code == "BUSY") {
		err = errors.New(v.Err())
	}
	return err
}

// load implements originConn.
func (c *redisConn) load(batch []*originLoad) (rest []*originLoad, err error) {
	c.out = c.out[:0]
	for _, l := range batch {
		c.out = resp.AppendCommand(c.out, []byte("PTTL"), l.key.Name)
		c.out = resp.AppendCommand(c.out, []byte("DUMP"), l.key.Name)
	}
	if err := c.send(c.out, batch[0].deadline); err != nil {
		return batch, err
	}
	for i, l := range batch {
		if err := c.until(l.deadline); err != nil {
			return batch[i:], err
		}
		ttl, err := c.reply()
		if err != nil {
			return batch[i:], err
		}
		dump, err := c.reply()
		if err != nil {
			return batch[i:], err
		}
		l.done(redisFound(ttl, dump))
		c.used = true
	}
	c.tidy()
	return nil, nil
}

// tidy moves the input that is not used yet to the beginning of its buffer, and releases a large buffer.
func (c *redisConn) tidy() {
	if cap(c.buf) > peakBytes {
		c.buf = nil
	}
	c.in = append(c.buf[:0], c.in...)
}

// redisFound returns the result of PTTL and DUMP.
func redisFound(ttl, dump resp.Value) (found origin.Found, err error) {
	for _, v := range []resp.Value{ttl, dump} {
		if fault := v.Err(); fault != "" {
			return found, redisFault(fault)
		}
	}
	if ttl.Kind != resp.KindInt || dump.Kind != resp.KindBulk && !dump.Null {
		return found, errUnexpected
	}
	if dump.Null || ttl.Int == -2 {
		return found, nil
	}
	found = origin.Found{Exists: true, Dump: slices.Clone(dump.Text)}
	if ttl.Int >= 0 { // 0: less than a millisecond
		found.TTL = time.Duration(min(max(ttl.Int, 1), maxRedisTTL)) * time.Millisecond
	}
	return found, nil
}

// maxRedisTTL is the longest lifetime in milliseconds that a time.Duration can have: 292 years.
const maxRedisTTL = int64(1<<63-1) / int64(time.Millisecond)

// redisFault returns an origin.Refused for an error reply, or another error if the server does not work at the moment.
func redisFault(text string) error {
	switch code, _, _ := strings.Cut(text, " "); code {
	case "LOADING", "MASTERDOWN", "CLUSTERDOWN", "TRYAGAIN", "BUSY", "NOAUTH", "MISCONF", "OOM", "READONLY", "NOREPLICAS":
		return errors.New(text)
	}
	return origin.Refused{Reason: text}
}
