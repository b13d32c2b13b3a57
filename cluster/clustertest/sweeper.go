package clustertest

import (
	"strconv"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// These scripts declare no keys. They delete the keys that match ARGV[1] and return how many they deleted.
const (
	sweepByScan = `local at, gone = '0', 0
		repeat
			local page = redis.call('SCAN', at, 'MATCH', ARGV[1])
			for _, key in ipairs(page[2]) do gone = gone + redis.call('DEL', key) end
			at = page[1]
		until at == '0'
		return gone`
	sweepByKeys = "return redis.call('DEL', unpack(redis.call('KEYS', ARGV[1])))"

	sweepByValue = `local all, gone = redis.call('KEYS', ARGV[1]), 0
		for _, key in ipairs(all) do
			if redis.call('GET', key) == '1' then gone = gone + redis.call('DEL', key) end
		end
		return gone`

	// sweepAllOrNone does nothing unless it sees exactly ARGV[2] keys, so it only works if it runs once rather than per
	// shard.
	sweepAllOrNone = "if #redis.call('KEYS', ARGV[1]) ~= tonumber(ARGV[2]) then return 0 end " + sweepByValue
)

// sweptKeys is the number of keys that a sweeper deletes at a time.
const sweptKeys = 6

// sweeper stores a new group of keys plus one unrelated key, and then deletes the group with a script. If the script
// succeeds, it must have deleted and counted every key in the group. The unrelated key must always survive.
type sweeper struct {
	w       *World
	groups  int // number of groups so far
	busy    bool
	checked int // number of successful sweeps
}

func (w *World) newSweeper() *sweeper {
	c := &sweeper{w: w}
	w.After(w.upTo(time.Second), c.next)
	return c
}

// next sends the pipeline for a group on a new connection, unless one is in flight.
func (c *sweeper) next() {
	w := c.w
	if w.healing {
		return
	}
	w.rest(max(w.Plan.Think, 200*time.Millisecond), c.next)
	s := w.anyServer()
	if !s.up || c.busy {
		return
	}
	c.groups++
	c.busy = true
	group := c.groups
	request, commands := c.draw()
	var line *nodetest.Line
	var replies []string
	end := func() { c.busy = c.busy && c.groups != group }
	line = w.connect(s, func(r nodetest.Reply) {
		replies = append(replies, r.Value.String())
		if len(replies) == commands {
			c.check(replies)
			line.Close()
			end()
		}
	}, end)
	line.Forward()
	line.Send(request)
}

// draw builds the pipeline: a SET for each key, then the script, then a DEL for each key to find out whether it
// survived.
func (c *sweeper) draw() (request []byte, commands int) {
	prefix := []string{"spread:swept", "spread:swept", "swept", "{swept}"}[c.w.Rand.IntN(4)] + strconv.Itoa(c.groups)
	keys := []string{prefix + "-other"}
	for i := range sweptKeys {
		keys = append(keys, prefix+":"+strconv.Itoa(i))
	}
	for _, key := range keys {
		request = resp.AppendCommandString(request, "SET", key, "1")
	}
	scripts := []string{sweepByScan, sweepByKeys, sweepByValue, sweepAllOrNone}
	script := scripts[c.w.Rand.IntN(len(scripts))]
	request = resp.AppendCommandString(request, "EVAL", script, "0", prefix+":*", strconv.Itoa(sweptKeys))
	for _, key := range keys {
		request = resp.AppendCommandString(request, "DEL", key)
	}
	return request, 2*len(keys) + 1
}

func (c *sweeper) check(replies []string) {
	const keys = 1 + sweptKeys
	stored, count, other, left := replies[:keys], replies[keys], replies[keys+1], replies[keys+2:]
	for _, reply := range stored {
		if reply != "+OK" {
			return // a failed SET may still take effect at any time
		}
	}
	if other == ":0" {
		c.w.Failf("a sweep has deleted a key that does not match: %q", replies)
	}
	if count[0] == '-' {
		c.w.sometimes("sweep failed")
		return
	}
	for _, reply := range left {
		if reply == ":1" || count != ":"+strconv.Itoa(sweptKeys) {
			c.w.Failf("a sweep has succeeded, but has not deleted and counted each key: %q", replies)
			return
		}
	}
	c.w.sometimes("sweep checked")
	c.checked++
}
