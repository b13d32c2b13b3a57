package clustertest

import (
	"strconv"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// orderer runs a writer and a reader that are not cluster-aware, and checks their pipelines with a nodetest.Order.
type orderer struct {
	w        *World
	order    *nodetest.Order
	orders   int // number of Orders created so far
	inFlight int // number of pipelines in flight
	checked  int // number of reader pipelines checked
}

func (w *World) newOrderer() *orderer {
	c := &orderer{w: w}
	c.renew()
	w.After(w.upTo(time.Second), c.next)
	return c
}

// renew switches to fresh keys, which no earlier write with an unknown outcome can affect.
func (c *orderer) renew() {
	c.orders++
	c.order = nodetest.NewOrder("ordered"+strconv.Itoa(c.orders), 6)
}

// next sends a pipeline from each client, unless one is still in flight.
func (c *orderer) next() {
	if c.w.healing {
		return
	}
	c.w.rest(c.w.Plan.Think, c.next)
	if writer, reader := c.w.anyServer(), c.w.anyServer(); c.inFlight == 0 && writer.up && reader.up {
		c.write(writer, c.order)
		c.read(reader, c.order)
	}
}

func (c *orderer) write(s *server, o *nodetest.Order) {
	c.send(s, o.Writes(), func(replies []string) {
		for range replies {
			c.check(o.Accepted())
		}
		if len(replies) < len(o.Keys) {
			c.renew()
		}
	})
}

func (c *orderer) read(s *server, o *nodetest.Order) {
	c.send(s, o.Reads(), func(replies []string) {
		versions := make([]int, len(replies))
		for i, reply := range replies {
			versions[i], _ = strconv.Atoi(reply) // a missing key counts as 0
		}
		c.check(o.Saw(versions))
		c.checked++
	})
}

func (c *orderer) check(err error) {
	if err != nil {
		c.w.Failf("%v", err)
	}
}

// send sends a pipeline on a new connection. done receives the replies up to the first error or disconnection.
func (c *orderer) send(s *server, commands [][]string, done func(replies []string)) {
	var opened *nodetest.Line
	var replies []string
	ended := false
	end := func() {
		if !ended {
			ended = true
			c.inFlight--
			done(replies)
		}
	}
	opened = c.w.Line(s.host, s.member.Node, c.w.net.delay, func(r nodetest.Reply) {
		if r.Kind != resp.KindError {
			replies = append(replies, string(r.Text))
		}
		if !ended && (r.Kind == resp.KindError || len(replies) == len(commands)) {
			end()
			opened.Close()
		}
	}, end)
	opened.Forward()
	s.lines = append(s.lines, &line{to: s, line: opened, orphan: func(string) { end() }})
	c.inFlight++
	opened.SendCommands(commands...)
}
