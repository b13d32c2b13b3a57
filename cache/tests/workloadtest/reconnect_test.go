package workloadtest

import (
	"math/rand/v2"

	"duva/resp"
)

// interrupted runs f, and reports whether the event has ended it. Any other outage ends the client.
func (c *client) interrupted(f func()) (yes bool) {
	defer func() {
		v := recover()
		_, noLeader := v.(outage)
		_, noConnection := v.(hangUp)
		metEvent := c.connectedIn != afterEvent && c.stage.Load() != beforeEvent
		yes = (noLeader || noConnection) && metEvent && c.event.has(interrupts)
		if v != nil && !yes {
			panic(v)
		}
	}()
	if c.conn == nil {
		c.connectedIn = c.stage.Load()
		c.conn = c.connect()
	}
	f()
	return false
}

// moveOn closes the client's connections, and chooses the node for the next ones.
func (c *client) moveOn() {
	for _, open := range c.conns {
		_ = open.socket.Close() // the server may have closed it
	}
	c.conn, c.conns = nil, nil
	c.node = c.rand.IntN(c.mode.nodes())
	if c.event.has(slows) && c.node == c.follower {
		c.node = (c.node + 1) % c.mode.nodes()
	}
}

// retry runs f again at some node whenever the event interrupts it, as a library does with a command.
func (c *client) retry(f func()) {
	for c.interrupted(f) {
		c.moveOn()
		c.site.pause(pollPeriod)
	}
}

// insist is do with retries.
func (c *client) insist(commands ...command) (replies []resp.Value) {
	c.retry(func() { replies = c.do(commands...) })
	return replies
}

// keepUp runs a habit. If the event interrupts it, nobody knows which commands have run. So the client deletes its keys
// after the event, and begins again with the same choices, which keeps it within its share.
func (c *client) keepUp(h habit) {
	seed := c.rand.Uint64()
	run := func() {
		c.rand = rand.New(rand.NewPCG(seed, 0))
		h.run(c)
	}
	if !c.interrupted(run) {
		return
	}
	c.moveOn()
	c.awaitEvent()
	for node := range c.mode.nodes() { // a sharded node lists only the keys that it leads
		at := c.connectTo(node)
		for _, db := range []string{"0", "1"} {
			del := command{"DEL", c.key("")}
			for _, key := range at.do(command{"SELECT", db}, command{"KEYS", c.key("*")})[1].List {
				del = append(del, string(key.Text))
			}
			at.do(del)
		}
	}
	c.moveOn()
	c.retry(run)
}
