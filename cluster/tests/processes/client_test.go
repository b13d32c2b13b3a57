//go:build processes

package processes

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"duva/resp"
	"duva/resp/proctest"
)

// tags is the number of hash tags in the keys. They spread the keys over the shards.
const tags = 24

func key(tag int, name string) string { return fmt.Sprintf("{%d}%s", tag, name) }

// outcome is the end of a command for its client.
type outcome uint8

const (
	done    outcome = iota + 1
	refused         // surely not executed
	unclear         // the write may still take effect
)

// client is one client of the cluster. It follows MOVED.
type client struct {
	s     *servers
	at    string // the server that it asks if it does not know the leader
	where [tags]string
	conns map[string]*proctest.Client
}

func newClient(s *servers, i int) *client {
	return &client{s: s, at: s.addresses[i%len(s.addresses)], conns: map[string]*proctest.Client{}}
}

func (c *client) close() {
	for _, conn := range c.conns {
		conn.Close()
	}
}

// text returns the text of a server's reply to a command that changes nothing.
func (c *client) text(server string, args ...string) (text string) {
	c.s.await(func() bool {
		v, _, err := c.ask(server, args...)
		text = string(v.Text)
		return err == nil
	}, "%s does not reply to %v", server, args)
	return text
}

// ask sends a command to a server and reads the reply. sent reports whether the server may have got the command.
func (c *client) ask(server string, args ...string) (v resp.Value, sent bool, err error) {
	return c.askWithin(*proctest.Patience, server, args...)
}

// askWithin is ask with a timeout.
func (c *client) askWithin(timeout time.Duration, server string, args ...string) (v resp.Value, sent bool, err error) {
	conn := c.conns[server]
	if conn != nil && hungUp(conn.Conn) {
		conn.Close()
		conn = nil
	}
	if conn == nil {
		socket, err := net.DialTimeout("tcp", server, timeout/2)
		if err != nil {
			return v, false, err
		}
		conn = proctest.NewClient(socket)
		c.conns[server] = conn
		if _, _, err = c.askWithin(timeout, server, "READONLY"); err != nil { // changes nothing on the leader
			return v, false, err
		}
	}
	conn.Timeout = timeout
	if v, err = conn.Do(args...); err == nil || v.Err() != "" {
		return v, true, nil
	}
	conn.Close()
	delete(c.conns, server)
	return v, true, err
}

// hungUp reports whether the server has closed a connection on which the client waits for nothing.
func hungUp(conn net.Conn) (end bool) {
	_ = conn.SetReadDeadline(time.Time{}) // the deadline of the last reply may have passed
	raw, err := conn.(syscall.Conn).SyscallConn()
	if err != nil {
		return true
	}
	err = raw.Read(func(fd uintptr) bool {
		_, err := syscall.Read(int(fd), make([]byte, 1))
		end = err != syscall.EAGAIN
		return true
	})
	return end || err != nil
}

// turnFrom makes the client ask another server next.
func (c *client) turnFrom(tag int, server string) {
	c.where[tag], c.at = "", c.s.addresses[(slices.Index(c.s.addresses, server)+1)%len(c.s.addresses)]
}

// do runs a command for a key with the tag on the leader of its shard. It gives up a server that is silent for 2 s.
func (c *client) do(tag int, args ...string) (resp.Value, outcome) {
	for range 5 {
		server := c.where[tag]
		if server == "" {
			server = c.at
		}
		v, sent, err := c.askWithin(2*time.Second, server, args...)
		switch text := string(v.Text); {
		case err != nil:
			c.turnFrom(tag, server)
			if sent {
				return resp.Value{Text: []byte(err.Error()[strings.LastIndexByte(err.Error(), ':')+1:])}, unclear
			}
		case v.Kind != resp.KindError:
			c.where[tag] = server
			return v, done
		case strings.HasPrefix(text, "MOVED "):
			c.where[tag] = text[strings.LastIndexByte(text, ' ')+1:]
		case strings.HasPrefix(text, "UNKNOWN "):
			return v, unclear
		case strings.HasPrefix(text, "CLUSTERDOWN "), strings.HasPrefix(text, "LOADING "), strings.HasPrefix(text, "MISCONF "):
			c.turnFrom(tag, server)
			return v, refused
		default:
			panic(fmt.Sprintf("%q: %v", args, v))
		}
	}
	pause(10 * time.Millisecond) // no server runs
	return resp.Value{}, refused
}
