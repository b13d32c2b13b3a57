package proctest

import (
	"bufio"
	"cmp"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp"
)

// Client is a single connection to a server. It never reconnects or retries a command.
type Client struct {
	net.Conn
	In      *bufio.Reader // buffered input, for tests that read something other than replies
	Timeout time.Duration // applies to each read and each Send; 0 means Patience
}

// ReplyError is an error reply. It starts with the error code.
type ReplyError string

func (e ReplyError) Error() string { return string(e) }

// NewClient returns a client that uses an open connection, such as one with TLS.
func NewClient(conn net.Conn) *Client {
	c := &Client{Conn: conn}
	c.In = bufio.NewReader(c)
	return c
}

// Dial connects to a server. The caller closes the client.
func Dial(network, address string) (*Client, error) {
	conn, err := net.DialTimeout(network, address, *Patience)
	if err != nil {
		return nil, err
	}
	return NewClient(conn), nil
}

// Connect connects to a server that must already be listening. The client is closed when the test ends.
func Connect(t testing.TB, network, address string) *Client {
	t.Helper()
	c, err := Dial(network, address)
	require.NoError(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

// Ask runs one command on a new TCP connection.
func Ask(address string, args ...string) (resp.Value, error) {
	c, err := Dial("tcp", address)
	if err != nil {
		return resp.Value{}, err
	}
	defer c.Close()
	return c.Do(args...)
}

// Do sends a command and calls Receive.
func (c *Client) Do(args ...string) (resp.Value, error) {
	if err := c.Send(args); err != nil {
		return resp.Value{}, err
	}
	return c.Receive()
}

// Send writes commands as one pipeline.
func (c *Client) Send(commands ...[]string) error {
	var pipeline []byte
	for _, args := range commands {
		pipeline = resp.AppendCommandString(pipeline, args...)
	}
	_ = c.SetWriteDeadline(c.deadline()) // if this fails, so does Write
	_, err := c.Write(pipeline)
	return err
}

// Receive returns the next reply or message. It returns an error reply both as the value and as a ReplyError.
func (c *Client) Receive() (resp.Value, error) {
	reply, err := ReadReply(c.In)
	if err != nil {
		return resp.Value{}, err
	}
	v, _, err := resp.Decode(reply)
	if err == nil && v.Err() != "" {
		err = ReplyError(v.Err())
	}
	return v, err
}

// Read reads from the connection on behalf of In. It resets the deadline on every call, because a whole exchange may
// take longer than the timeout.
func (c *Client) Read(b []byte) (int, error) {
	_ = c.SetReadDeadline(c.deadline()) // if this fails, so does Read
	return c.Conn.Read(b)
}

func (c *Client) deadline() time.Time { return time.Now().Add(cmp.Or(c.Timeout, *Patience)) }

// ReadReply reads exactly one reply.
func ReadReply(in *bufio.Reader) (reply []byte, err error) {
	var s resp.Scanner
	for {
		if _, err := in.Peek(1); err != nil {
			return reply, err
		}
		piece, _ := in.Peek(in.Buffered())
		n, done, err := s.Scan(piece)
		reply = append(reply, piece[:n]...)
		_, _ = in.Discard(n)
		if done || err != nil {
			return reply, err
		}
	}
}
