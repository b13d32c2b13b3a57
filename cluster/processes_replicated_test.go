//go:build processes

package cluster

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"duva/cluster/netio/porttest"
	"duva/resp"
)

// trio is three processes with --replicated.
type trio struct {
	*servers
	sentinels []string // the addresses with sentinel-port, by server
}

// startTrio starts a replicated server on the loopback address.
func startTrio(t testing.TB) *trio {
	ports := porttest.Free(t, 9)
	r := &trio{servers: prepare(t, 3)}
	for i := range 3 {
		r.addresses = append(r.addresses, porttest.Address(ports[i]))
		r.web = append(r.web, porttest.Address(ports[3+i]))
		r.sentinels = append(r.sentinels, porttest.Address(ports[6+i]))
	}
	r.startAll()
	return r
}

// startAll starts the nodes, and waits until they can lose any one of them.
func (r *trio) startAll() {
	for i := range r.cmds {
		r.startNode(i)
	}
	r.await(func() bool {
		v, err := askOnce(r.addresses[0], "INFO", "cluster")
		return err == nil && field(string(v.Text), "cluster_known_nodes") == 3 && field(string(v.Text), "cluster_moves") == 0
	}, "the nodes do not form one server")
	r.awaitWhole()
}

func (r *trio) startNode(i int) {
	_, port, _ := net.SplitHostPort(r.sentinels[i])
	r.start(i, "--replicated", "--join", strings.Join(r.addresses, ","), "--sentinel-port", port)
}

// awaitWhole waits until each node is ready and has applied a write of its own, and so all earlier writes.
func (r *trio) awaitWhole() {
	for i, address := range r.addresses {
		r.awaitReady(i)
		r.await(func() bool {
			_, err := askOnce(address, "SET", "whole", "1")
			return err == nil
		}, "node %d does not accept writes", i)
	}
}

// roles waits until all nodes name the same leader, and returns the numbers of the nodes.
func (r *trio) roles() (leader int, followers []int) {
	r.await(func() bool {
		named := masterAt(r.addresses[0])
		leader = slices.Index(r.addresses, named)
		return leader >= 0 && masterAt(r.addresses[1]) == named && masterAt(r.addresses[2]) == named
	}, "the nodes do not agree on a leader")
	return leader, []int{(leader + 1) % 3, (leader + 2) % 3}
}

// masterAt returns the address of the master that a Sentinel names, or "".
func masterAt(sentinel string) string {
	return masterIn(askOnce(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"))
}

func masterIn(v resp.Value, err error) string {
	if err != nil || len(v.List) != 2 {
		return ""
	}
	return net.JoinHostPort(string(v.List[0].Text), string(v.List[1].Text))
}

// plainConn is the connection of a client that knows nothing of clusters. It never connects again, and never repeats a command.
type plainConn struct {
	net.Conn
	unread []byte
}

func dialPlain(address string) (*plainConn, error) {
	conn, err := net.DialTimeout("tcp", address, *patience)
	return &plainConn{Conn: conn}, err
}

// askOnce runs a command on a connection of its own.
func askOnce(address string, args ...string) (resp.Value, error) {
	c, err := dialPlain(address)
	if err != nil {
		return resp.Value{}, err
	}
	defer c.Close()
	return c.do(args...)
}

func (c *plainConn) do(args ...string) (resp.Value, error) {
	if err := c.send(args); err != nil {
		return resp.Value{}, err
	}
	return c.receive()
}

// send writes commands as one pipeline.
func (c *plainConn) send(commands ...[]string) error {
	var pipeline []byte
	for _, args := range commands {
		pipeline = resp.AppendCommandString(pipeline, args...)
	}
	_, err := c.Write(pipeline)
	return err
}

// receive returns the next reply or message. An error reply is an error too.
func (c *plainConn) receive() (resp.Value, error) {
	_ = c.SetReadDeadline(time.Now().Add(*patience)) // Read reports a closed connection
	for {
		v, n, err := resp.Decode(c.unread)
		switch {
		case err == nil && v.Kind == resp.KindError:
			c.unread = c.unread[n:]
			return v, fmt.Errorf("%s replies %s", c.RemoteAddr(), v.Text)
		case err == nil:
			c.unread = c.unread[n:]
			return v, nil
		case !errors.Is(err, resp.ErrShort):
			return v, err
		}
		c.unread = slices.Grow(c.unread, max(4096, len(c.unread)))
		n, err = c.Read(c.unread[len(c.unread):cap(c.unread)])
		c.unread = c.unread[:len(c.unread)+n]
		if err != nil {
			return resp.Value{}, err
		}
	}
}

// textsOf returns the elements of an array.
func textsOf(v resp.Value) []string {
	texts := make([]string, len(v.List))
	for i := range v.List {
		texts[i] = string(v.List[i].Text)
	}
	return texts
}
