package workloadtest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cache/tests/commandgen"
	"duva/resp"
)

// habit is the behaviour of a client.
type habit struct {
	name string
	run  func(*client)
}

// habits never need more memory than client.share.
var habits = []habit{
	{"table", table}, {"subscribers", subscribers}, {"rewrites", rewrites}, {"scripts", scripts}, {"bitmaps", bitmaps},
	{"capped", capped}, {"workers", workers}, {"downloads", downloads}, {"drains", drains},
}

// table sends commands from the whole command table.
func table(c *client) {
	c.careless = true
	c.notef("%d batches", c.batches)
	tenant := commandgen.NewTenant(c.rand.Uint64(), c.key(""), min(c.share, c.traffic/2))
	for range c.batches {
		batch, full := tenant.Next(c.site.now().UnixMilli())
		c.patient = slices.ContainsFunc(batch, asksAllNodes)
		c.run(batch...)
		if full {
			del := tenant.Reset()
			c.do(command{"SELECT", "1"}, del, command{"SELECT", "0"}, del)
		}
	}
}

// asksAllNodes reports whether a command waits for a slow node by design.
func asksAllNodes(cmd command) bool {
	return strings.EqualFold(cmd[0], "OBJECT") && strings.EqualFold(cmd[1], "IDLETIME")
}

// visits sends short writes as long as other habits run, so that their requests meet others. It slows down over time.
func visits(c *client) {
	visitors := c.crowd(3)
	for i := 1; c.running.Load() > 0 || c.stage.Load() == duringEvent; i++ {
		for _, v := range visitors {
			c.site.pause(time.Duration(c.rand.IntN(300+i*i*i)) * time.Microsecond)
			v.send(command{"INCR", "visits:" + strconv.Itoa(c.rand.IntN(10))})
		}
		for _, v := range visitors {
			v.receive("INCR")
		}
	}
}

// socketLag is a backlog that fits into the usual buffers of a socket.
const socketLag = 800_000

// subscribers fall behind for a moment, and then read all their messages.
func subscribers(c *client) {
	readers := c.crowd(min(pick(c.rand, 5, 60), c.share/4/connBytes))
	lag := min(c.share/2, c.traffic) / len(readers)
	if c.spareRAM >= 1<<30 { // the sockets cost no part of maxmemory, and this machine has room for them
		lag = max(lag, min(socketLag, 4*c.traffic/len(readers)))
	}
	message := c.value(min(pick(c.rand, 1000, 16_000), c.share/4/len(readers)))
	count := min(lag/(len(message)+100), 200)
	c.notef("%d fall behind by %d messages of %d bytes", len(readers), count, len(message))
	round := c.subscribe(readers, pick(c.rand, 1, len(readers), len(readers)), message)
	for range count {
		c.run(round...)
	}
	c.dawdle()
	for _, r := range readers {
		for range count {
			if got := r.receive("SUBSCRIBE"); len(got.List) != 3 || string(got.List[2].Text) != message {
				failf("a subscriber gets %.80s", got)
			}
		}
	}
}

// subscribe divides readers among channels, and returns the commands that publish a message in each.
func (c *client) subscribe(readers []*conn, channels int, message string) (round []command) {
	for i := range channels {
		round = append(round, command{"PUBLISH", c.key(strconv.Itoa(i)), message})
	}
	for i, r := range readers {
		r.do(command{"SUBSCRIBE", round[i%channels][1]})
	}
	return round
}

// rewrites replaces one value again and again.
func rewrites(c *client) {
	value := c.value(min(pick(c.rand, 2000, 100_000, 1_000_000), c.share/3))
	key := c.key("report")
	batch := pick(c.rand,
		[]command{{"SET", key, value}},
		[]command{{"HSET", key, "body", value}},
		[]command{{"DEL", key}, {"RPUSH", key, value}},
		[]command{{"SET", key + ":new", value}, {"RENAME", key + ":new", key}})
	c.notef("%s of %d bytes", batch[len(batch)-1][0], len(value))
	c.repeat(func() []command { return batch })
}

// scripts formats values into the texts of scripts.
func scripts(c *client) {
	const scriptBytes = 2000 // of a compiled one
	c.framing = pick(c.rand, pipeline, transaction)
	texts := pick(c.rand, 1, 1+c.share/2/scriptBytes)
	c.notef("%d texts", texts)
	c.repeat(func() []command {
		text := fmt.Sprintf("redis.call('SET', KEYS[1], string.rep('x', 5000)) return %d", c.rand.IntN(texts))
		return []command{{"EVAL", text, "1", c.key("limit")}}
	})
}

// bitmaps sets bits far apart, so that short commands make a long value.
func bitmaps(c *client) {
	bytes := min(pick(c.rand, 10_000, 1_000_000), c.share/3, c.traffic/8)
	c.notef("%d bytes", bytes)
	c.repeat(func() []command {
		if c.rand.IntN(100) == 0 {
			return []command{{"DEL", c.key("visitors")}}
		}
		return []command{{"SETBIT", c.key("visitors"), strconv.Itoa(c.rand.IntN(8 * bytes)), "1"}}
	})
}

// capped adds to a stream and a list that keep their last ten elements.
func capped(c *client) {
	event := c.value(min(pick(c.rand, 100, 50_000), c.share/30))
	c.notef("%d bytes", len(event))
	c.repeat(func() []command {
		return []command{
			{"XADD", c.key("events"), "MAXLEN", "10", "*", "event", event},
			{"LPUSH", c.key("recent"), event},
			{"LTRIM", c.key("recent"), "0", "9"},
		}
	})
}

// workers wait for jobs.
func workers(c *client) {
	job := c.value(2000)
	all := c.crowd(min(pick(c.rand, 10, 300), min(c.share, c.traffic)/(connBytes+3*len(job))))
	c.notef("%d wait", len(all))
	for range 3 {
		var pushes []command
		for _, w := range all {
			w.send(command{"BLMOVE", c.key("jobs"), c.key("active"), "LEFT", "RIGHT", "2"}) // a full cache may evict jobs
			pushes = append(pushes, command{"RPUSH", c.key("jobs"), job})
		}
		c.run(pushes...)
		for _, w := range all {
			w.receive("BLMOVE")
		}
		c.do(command{"DEL", c.key("jobs"), c.key("active")})
	}
}

// downloads asks for a page on many connections, which are slow to read it.
func downloads(c *client) {
	page := c.value(min(pick(c.rand, 10_000, 400_000, 5_000_000), c.share/4, 2*c.traffic))
	readers := c.crowd(min(100, min(c.share/2, c.traffic)/(connBytes+len(page))))
	c.notef("%d read %d bytes", len(readers), len(page))
	c.run(command{"SET", c.key("page"), page})
	for _, r := range readers {
		r.send(command{"GET", c.key("page")})
	}
	c.dawdle()
	for _, r := range readers {
		c.expect(r.receive("GET"), page, 1)
	}
}

// drains collects events in many keys, and then reads and deletes all of these at once.
func drains(c *client) { c.drain(min(c.share/3, c.traffic)) }

func (c *client) drain(bytes int) {
	event := c.text(pick(c.rand, 200, 200, 2000))
	perKey := 10_000 / len(event)
	hashes := c.rand.IntN(3) > 0
	c.notef("%d bytes in events of %d; hashes: %v", bytes, len(event), hashes)
	var writes, batch []command
	for i := range bytes / perKey / len(event) {
		key := c.key(strconv.Itoa(i))
		write, read := command{"RPUSH", key}, command{"LRANGE", key, "0", "-1"}
		if hashes {
			write, read = command{"HSET", key}, command{"HGETALL", key}
		}
		for field := range perKey {
			if hashes {
				write = append(write, strconv.Itoa(field))
			}
			write = append(write, event)
		}
		writes = append(writes, write, command{"EXPIRE", key, lifetime})
		batch = append(batch, read, command{"DEL", key})
	}
	c.do(writes...)
	replies := c.run(batch...)
	if len(replies) != len(batch) {
		failf("%d commands get %d replies", len(batch), len(replies))
	}
	for i := 0; i < len(replies); i += 2 {
		c.expect(replies[i], event, perKey)
	}
}

// expect checks that a reply has a value so many times. Only in a cache without room may the key be missing.
func (c *client) expect(reply resp.Value, value string, times int) {
	found := 0
	for _, v := range append(reply.List, reply) {
		if string(v.Text) == value {
			found++
		}
	}
	missing := len(reply.List) == 0 && len(reply.Text) == 0
	if found != times && (c.kind == roomy || !missing) {
		failf("a reply has %d of %d values: %.80s", found, times, reply)
	}
}
