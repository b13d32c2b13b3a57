package outbound

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/origin"
	"duva/resp"
)

// RedisServer describes how to connect to Redis or a compatible server.
type RedisServer struct {
	Address  string
	Database int
	login    [][]string  // commands to send after connecting
	tls      *tls.Config // nil for plaintext
}

// ParseRedisURL parses a URL in redis-cli's format: redis://user:password@host:port/database. The rediss scheme enables
// TLS, and the parameters cacert, cert, key and insecure work like the redis-cli options.
func ParseRedisURL(text string) (*RedisServer, error) {
	u, err := url.Parse(text)
	if err != nil || strings.Contains(u.Host, "=") { // "=" suggests the form host,password=secret
		return nil, errors.New("the URL is wrong") // err would reveal the password
	}
	host, port := cmp.Or(u.Hostname(), "127.0.0.1"), cmp.Or(u.Port(), "6379")
	s := &RedisServer{Address: net.JoinHostPort(host, port)}
	if password, ok := u.User.Password(); ok && u.User.Username() != "" {
		s.login = [][]string{{"AUTH", u.User.Username(), password}}
	} else if ok {
		s.login = [][]string{{"AUTH", password}}
	}
	if db := strings.Trim(u.Path, "/"); db != "" {
		s.login = append(s.login, []string{"SELECT", db})
		s.Database, _ = strconv.Atoi(db) // SELECT fails if db is not a number
	}
	if !strings.EqualFold(u.Scheme, "rediss") {
		return s, nil
	}
	q := u.Query()
	s.tls = &tls.Config{MinVersion: tls.VersionTLS12, ServerName: host, InsecureSkipVerify: isOn(q["insecure"])}
	if name := q.Get("cacert"); name != "" {
		s.tls.RootCAs, err = ReadRoots(name)
	}
	if name := q.Get("cert"); name != "" && err == nil {
		s.tls.Certificates = make([]tls.Certificate, 1)
		s.tls.Certificates[0], err = ReadKeyPair(name, q.Get("key"))
	}
	return s, err
}

// IsYes reports whether a URL parameter's value means "on". An empty value does.
func IsYes(value string) bool {
	yes := []string{"", "1", "t", "true", "y", "yes", "on", "enable", "enabled"}
	return slices.Contains(yes, strings.ToLower(value))
}

// isOn reports whether a URL parameter is present, and is on in every occurrence.
func isOn(values []string) bool {
	for _, value := range values {
		if !IsYes(value) {
			return false
		}
	}
	return len(values) > 0
}

// Dial connects and authenticates. Canceling running interrupts the connection's I/O.
func (s *RedisServer) Dial(running context.Context) (*RedisConn, error) {
	ctx, cancel := context.WithTimeout(running, ConnectTime)
	defer cancel()
	dial := new(net.Dialer).DialContext
	if s.tls != nil {
		dial = (&tls.Dialer{Config: s.tls}).DialContext
	}
	nc, err := dial(ctx, "tcp", s.Address)
	if err != nil {
		return nil, Reason(err)
	}
	c := &RedisConn{Conn: NewConn(running, nc), Name: s.Address}
	for _, command := range s.login {
		if _, err := c.Ask(command...); err != nil {
			_ = c.Close()
			return nil, err
		}
	}
	return c, nil
}

// RedisConn is a connection to a Redis server.
type RedisConn struct {
	*Conn
	Name string // the server's name in error messages
	Buf  []byte // backing array of In
}

// Reply reads the next reply, which is valid until the next call. The buffer grows with the bytes that actually arrive,
// not with the lengths that the server announces.
func (c *RedisConn) Reply() (resp.Value, error) { return c.replyWithin(math.MaxInt) }

// maxAdminReplyBytes limits the replies that Ask and Ping accept. A longer reply is an error.
const maxAdminReplyBytes = 1 << 20

// replyWithin is like Reply, but fails if more than limit bytes arrive without completing the reply.
func (c *RedisConn) replyWithin(limit int) (resp.Value, error) {
	for {
		v, n, err := resp.Decode(c.In)
		if err == nil {
			c.In = c.In[n:]
			return v, nil
		}
		if err != resp.ErrShort {
			return v, err
		}
		if len(c.In) > limit {
			return v, fmt.Errorf("%s sent a reply of more than %d bytes", c.Name, limit)
		}
		if err := c.More(); err != nil {
			return v, err
		}
	}
}

// More reads more input into In, growing it if necessary.
func (c *RedisConn) More() error {
	if free := cap(c.In) - len(c.In); free < 4096 {
		c.Buf = append(make([]byte, 0, max(16<<10, 2*len(c.In))), c.In...)
		c.In = c.Buf
	}
	return c.Fill()
}

// Do sends a command and returns its reply, which may be an error reply, and has no size limit. A zero deadline means
// no timeout.
func (c *RedisConn) Do(deadline time.Time, args ...string) (resp.Value, error) {
	err := c.Send(resp.AppendCommandString(nil, args...), deadline)
	var scanner resp.Scanner // Reply alone would decode a long array from the start after every read
	for scanned := 0; err == nil; err = c.More() {
		n, done, err := scanner.Scan(c.In[scanned:])
		if done || err != nil {
			return c.Reply()
		}
		scanned += n
	}
	return resp.Value{}, err
}

// Ask sends a command and returns its reply. It converts an error reply to an error.
func (c *RedisConn) Ask(args ...string) (resp.Value, error) {
	if err := c.Send(resp.AppendCommandString(nil, args...), time.Now().Add(ConnectTime)); err != nil {
		return resp.Value{}, err
	}
	v, err := c.replyWithin(maxAdminReplyBytes)
	if err == nil && v.Err() != "" {
		err = errors.New(v.Err())
	}
	return v, err
}

// Ping checks that the server is working. Only the error replies LOADING, MASTERDOWN and BUSY count as failures. Any
// other, such as a permission error, still shows that the server is responding.
func (c *RedisConn) Ping(deadline time.Time) error {
	if err := c.Send(resp.AppendCommandString(c.Out[:0], "PING"), deadline); err != nil {
		return err
	}
	v, err := c.replyWithin(maxAdminReplyBytes)
	if code, _, _ := strings.Cut(v.Err(), " "); err == nil &&
		(code == "LOADING" || code == "MASTERDOWN" || code == "BUSY") {
		err = errors.New(v.Err())
	}
	return err
}

// Tidy moves unconsumed input to the start of the buffer, and releases the buffer if it is large.
func (c *RedisConn) Tidy() {
	if cap(c.Buf) > IdleBytes {
		c.Buf = nil
	}
	c.In = append(c.Buf[:0], c.In...)
}

// AppendFetch appends the commands that read a key's TTL and value. The argument read is DUMP, or another command that
// returns the value as one string. ReadFetch reads the replies.
func AppendFetch(b []byte, read string, key []byte) []byte {
	return resp.AppendCommand(resp.AppendCommand(b, []byte("PTTL"), key), []byte(read), key)
}

// ErrUnexpected means that a reply had the wrong type or shape.
var ErrUnexpected = errors.New("the server sent an unexpected reply")

// ReadFetch reads the replies to AppendFetch. keyErr is a failure for this key, and err a connection failure.
func (c *RedisConn) ReadFetch() (found origin.Found, keyErr, err error) {
	ttl, err := c.Reply()
	if err != nil {
		return found, nil, err
	}
	dump, err := c.Reply()
	if err != nil {
		return found, nil, err
	}
	if text := cmp.Or(ttl.Err(), dump.Err()); text != "" {
		return found, RedisError(text), nil
	}
	if ttl.Kind != resp.KindInt || dump.Kind != resp.KindBulk && !dump.Null {
		return found, ErrUnexpected, nil
	}
	if dump.Null || ttl.Int == -2 {
		return found, nil, nil
	}
	found = origin.Found{Exists: true, Dump: slices.Clone(dump.Text)}
	if ttl.Int >= 0 { // 0 means less than a millisecond
		found.TTL = time.Duration(min(max(ttl.Int, 1), maxRedisTTL)) * time.Millisecond
	}
	return found, nil, nil
}

// maxRedisTTL is the longest TTL, in milliseconds, that fits in a time.Duration: 292 years.
const maxRedisTTL = int64(1<<63-1) / int64(time.Millisecond)

// RedisError converts an error reply to an origin.Refused, or to a plain error if its code counts as an outage, such as
// LOADING or NOAUTH.
func RedisError(text string) error {
	switch code, _, _ := strings.Cut(text, " "); code {
	case "LOADING", "MASTERDOWN", "CLUSTERDOWN", "TRYAGAIN", "BUSY",
		"NOAUTH", "MISCONF", "OOM", "READONLY", "NOREPLICAS":
		return errors.New(text)
	}
	return origin.Refused{Reason: text}
}

// Exchange sends n commands to a server, and returns the raw replies and their size. If they exceed limit bytes, it
// returns only the size.
func Exchange(nc net.Conn, commands []byte, n, limit int) (answer []byte, size int, err error) {
	if _, err := nc.Write(commands); err != nil {
		return nil, 0, err
	}
	for replies := (Replies{Left: n}); replies.Left > 0; {
		if size > limit {
			answer = answer[:0]
		}
		from := len(answer)
		answer, err = replies.Append(answer, nc)
		if err != nil {
			return nil, 0, err
		}
		size += len(answer) - from
	}
	if size > limit {
		answer = nil
	}
	return answer, size, nil
}

// Print prints a reply as redis-cli does when its output is not a terminal, with one value per line.
func Print(out io.Writer, v resp.Value) (err error) {
	for i := 0; i < len(v.List) && err == nil; i++ {
		err = Print(out, v.List[i])
	}
	switch {
	case v.List != nil || err != nil:
		return err
	case v.Kind == resp.KindInt:
		v.Text = strconv.AppendInt(nil, v.Int, 10)
	case v.Kind == resp.KindArray && !v.Null:
		return nil
	}
	_, err = fmt.Fprintf(out, "%s\n", v.Text)
	return err
}
