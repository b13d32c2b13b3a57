package nodetest

import (
	"fmt"
	"time"

	"duva/actor/sim"
	"duva/cluster/node"
	"duva/resp"
)

// Line is a connection between a client that the test drives itself and any node in the world.
type Line struct {
	conn *conn
}

// Line opens a connection to a node on a host. replied gets each reply when the node emits it, so its command has taken
// effect. closed is called if the node closes the connection. The end of the node is up to the test: see Cut.
func (w *World) Line(host *sim.Node, to *node.Node, delay func() time.Duration, replied func(Reply), closed func()) *Line {
	w.conns++
	c := &conn{w: w, host: host, lane: fmt.Sprintf("conn %d", w.conns), replied: replied, over: closed}
	c.up = &pipe{w: w, window: 1 << 30, delay: delay, onArrival: c.poke, onRoom: func() {}}
	c.down = &pipe{w: w, window: 1 << 20, delay: delay, onRoom: c.poke, onArrival: func() {
		got := make([]byte, len(c.down.arrived))
		c.down.read(got)
		c.received(got)
	}}
	c.client = to.Connect(fmt.Sprintf("10.0.1.1:%d", 10000+w.conns%50000), "10.0.0.1:7000")
	host.Schedule(c.lane, c.open)
	return &Line{c}
}

// Relay makes the client one that stands for another node: see node.Client.Relay. Call it before the world continues.
func (l *Line) Relay() { l.conn.client.Relay() }

// Forward makes the node forward the client's commands: see node.Client.Forward. Call it before the world continues.
func (l *Line) Forward() { l.conn.client.Forward() }

// Client returns the node's end of the connection, for a test that does the work of package netio.
func (l *Line) Client() *node.Client { return l.conn.client }

// Send sends bytes to the node.
func (l *Line) Send(b []byte) { l.conn.up.send(b) }

// SendCommands sends commands as one pipeline.
func (l *Line) SendCommands(commands ...[]string) {
	var all []byte
	for _, args := range commands {
		all = resp.AppendCommandString(all, args...)
	}
	l.Send(all)
}

// Cut ends the connection at once, as if the node had died. Neither function of World.Line is called any more.
func (l *Line) Cut() {
	c := l.conn
	c.state, c.replied, c.over = ended, func(Reply) {}, func() {}
	c.up.state, c.down.state = broken, broken
}

// Close closes the connection from the client's end.
func (l *Line) Close() { l.conn.up.end(closed) }

// Shutdown makes the node end the connection as it does when its process stops.
func (l *Line) Shutdown() {
	c := l.conn
	if !c.stopping && c.state != ended {
		c.stopping, c.woken = true, true
		c.poke()
	}
}

// Ended reports whether the connection has ended.
func (l *Line) Ended() bool { return l.conn.state == ended }

// Withdrawn reports whether Shutdown has ended the connection. Then no command without a reply has had an effect.
func (l *Line) Withdrawn() bool { return l.conn.withdrawn }

// ID returns the id of the client.
func (l *Line) ID() int64 { return l.conn.client.ID() }

// Host returns the machine of World.Node.
func (w *World) Host() *sim.Node { return w.host }
