package workloadtest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// pressures take as much memory as the servers let them. Keys may be evicted for them, but all their commands succeed.
var pressures = []habit{
	{"stalled", stalled}, {"generated", generated}, {"uploads", uploads}, {"rereads", rereads}, {"turnover", turnover},
	{"export", export},
}

// stalled publishes to subscribers that never read. The servers may disconnect these.
func stalled(c *client) {
	readers := c.crowd(pick(c.rand, 8, 40))
	message := c.noise(pick(c.rand, 4000, 16_000))
	c.notef("%d miss messages of %d bytes", len(readers), len(message))
	round := c.subscribe(readers, len(readers), message)
	for range c.ram() / len(round) / len(message) {
		c.do(round...)
	}
}

// generated sends scripts that each have another long text.
func generated(c *client) {
	const depth = 50
	value := c.text(6000)
	c.notef("texts of %d bytes", len(value))
	for range c.ram() / 3 / depth / len(value) {
		var batch []command
		for range depth {
			text := fmt.Sprintf("return redis.call('SET', KEYS[1], '%d%s')", c.rand.Uint64(), value)
			batch = append(batch, command{"EVAL", text, "1", c.key("last")})
		}
		c.do(batch...)
	}
}

// uploads sends large values on many connections at once.
func uploads(c *client) {
	value := c.noise(pick(c.rand, 30_000, 100_000))
	writers := c.crowd(min(300, c.maxMemory/8/connBytes))
	c.notef("%d send %d bytes", len(writers), len(value))
	for range 2 {
		for i, w := range writers {
			w.send(command{"SET", "upload:" + strconv.Itoa(i), value, "EX", lifetime})
		}
		for _, w := range writers {
			w.receive("SET")
		}
	}
}

// rereads reads pages repeatedly that fit only if they are compressed.
func rereads(c *client) {
	const pageBytes = 50_000
	var writes, reads []command
	for i := range 2 * c.maxMemory / pageBytes {
		key := "page:" + strconv.Itoa(i)
		writes = append(writes, command{"SET", key, c.text(pageBytes), "EX", lifetime})
		reads = append(reads, command{"GET", key}, command{"GET", key})
	}
	c.notef("%d pages", len(writes))
	c.do(writes...)
	for batch := range slices.Chunk(reads, 20) {
		c.do(batch...)
	}
}

// turnover replaces all keys by ones of other sizes, while the server writes a snapshot.
func turnover(c *client) {
	size := pick(c.rand, 2000, 60_000)
	c.notef("values of about %d bytes", size)
	if c.mode == standalone && !c.event.has(saves) { // a log takes its snapshots by itself
		c.send(command{"BGSAVE"})
		reply := c.read("BGSAVE")
		stopSaves := c.event.has(interrupts) && c.stage.Load() == duringEvent
		if !stopSaves || !strings.Contains(reply.Err(), "already in progress") {
			c.check("BGSAVE", reply)
		}
	}
	var writes []command
	for i := range 3 * c.maxMemory / 2 / size {
		value := c.noise(size/2 + c.rand.IntN(size))
		writes = append(writes, command{"SET", "item:" + strconv.Itoa(i), value, "EX", lifetime})
	}
	c.do(writes...)
}

// export is the habit drains with as many events as the cache and its machine can hold.
func export(c *client) {
	bytes := c.maxMemory / 4
	if c.compression {
		bytes = c.ram() * 2 / 5
		c.framing = pick(c.rand, pipeline, transaction, transaction) // the values of a script have a lower limit
	}
	c.drain(bytes)
}
