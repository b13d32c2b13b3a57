package session

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/resp"
)

// This file holds the plans for the common divided (scatter-gather) commands; see divide.go. The plans for commands
// that take a slot are in divide_slots.go.

// newScatterPlan returns the plan for a command that runs in database db. Only RANDOMKEY uses seed.
func newScatterPlan(layout *cache.Layout, to *Routes, cmd *cache.Command, args [][]byte, db, seed int) scatterPlan {
	switch cmd.Name {
	case "dbsize":
		return &eachShard{part: "shardsize", layout: layout, result: resp.Value{Kind: resp.KindInt}}
	case "randomkey":
		return newRandomKey(layout, seed)
	case "flushall", "flushdb":
		return &eachShard{part: cache.ClearShard.Name, options: clearShard(0, flushedDatabase(to, cmd, db))[2:],
			layout: layout}
	case "scan":
		return &scanPlan{layout: layout, cursor: args[1], options: args[2:], enough: scanEnough}
	case "keys":
		return &scanPlan{layout: layout, cursor: []byte("0"),
			options: [][]byte{[]byte("match"), args[1], []byte("count"), []byte("4000")}}
	}
	if cmd.Has(cache.PerKey) {
		return newMultiKeyPlan(layout, cmd, args)
	}
	return &eachNode{args: args, peers: append([]string{""}, to.Peers...),
		lists: strings.HasSuffix(cmd.Name, "channels"), names: map[string]bool{}}
}

const slots = 16384

// eachShard runs a command from cache.Parts on every shard. It sums integer replies, and stops at the first reply that
// is a key.
type eachShard struct {
	part    string
	options [][]byte
	layout  *cache.Layout
	first   int // slot at which to start
	done    int // number of slots covered so far
	result  resp.Value
}

func (e *eachShard) next() ([][]byte, string) {
	if e.done >= slots || e.result.Kind == resp.KindBulk && !e.result.Null {
		return nil, ""
	}
	return append([][]byte{[]byte(e.part), number(e.shard())}, e.options...), ""
}

func (e *eachShard) add(reply resp.Value) {
	reply.Int += e.result.Int
	e.result = reply
	e.done += e.layout.EndSlot(e.shard()) - e.layout.FirstSlot(e.shard())
}

func (e *eachShard) shard() int { return e.layout.Shard((e.first + e.done) % slots) }

func (e *eachShard) join(to *resp.Reply) { appendPlain(to, e.result) }

// randomKey is the plan for RANDOMKEY. Hash tags can fill the shards unevenly, so it first counts the keys, and then
// picks a shard with a probability proportional to its size. If that shard has since become empty, it tries the next
// one.
type randomKey struct {
	eachShard // fetches the key
	sizes     eachShard
	rng       *rand.Rand
}

func newRandomKey(layout *cache.Layout, seed int) scatterPlan {
	take := eachShard{part: "shardrandomkey", layout: layout}
	if len(layout.Present()) == 1 {
		return &take
	}
	return &randomKey{take, eachShard{part: "shardsize", layout: layout}, rand.New(rand.NewPCG(uint64(seed), 0))}
}

func (k *randomKey) next() ([][]byte, string) {
	if k.sizes.done < slots {
		return k.sizes.next()
	}
	return k.eachShard.next()
}

func (k *randomKey) add(reply resp.Value) {
	if k.sizes.done >= slots {
		k.eachShard.add(reply)
		return
	}
	first := k.sizes.done
	k.sizes.add(reply)
	if reply.Int > 0 && k.rng.Int64N(k.sizes.result.Int) < reply.Int {
		k.first = first
	}
}

// appendPlain appends a number, a string or null.
func appendPlain(to *resp.Reply, v resp.Value) {
	if v.Null {
		to.Null()
	} else {
		to.Value(v)
	}
}

// scanEnough is the number of keys at which SCAN replies at the end of a shard instead of continuing with the next
// shard.
const scanEnough = 10

// scanPlan is the plan for SCAN, and for KEYS, which runs as a full scan.
type scanPlan struct {
	layout  *cache.Layout
	cursor  []byte
	options [][]byte
	enough  int // scanEnough for SCAN, 0 for KEYS

	ended bool
	keys  [][]byte
	// seen removes duplicate keys within the current shard, whose scan restarts if its leader changes.
	seen map[string]bool
	// shard is the shard that the seen map covers. If it splits, the map is kept for its children, whose scans repeat
	// some keys.
	shard int
}

func (s *scanPlan) next() ([][]byte, string) {
	if s.ended {
		return nil, ""
	}
	shard := strconv.AppendInt(nil, int64(s.layout.ShardOfCursor(s.cursor)), 10)
	return append([][]byte{[]byte("shardscan"), shard, s.cursor}, s.options...), ""
}

func (s *scanPlan) add(reply resp.Value) {
	if s.seen == nil {
		s.seen, s.shard = map[string]bool{}, s.layout.ShardOfCursor(s.cursor)
	}
	for _, key := range reply.List[1].List {
		if !s.seen[string(key.Text)] {
			s.seen[string(key.Text)], s.keys = true, append(s.keys, key.Text)
		}
	}
	before := s.layout.ShardOfCursor(s.cursor)
	s.cursor = reply.List[0].Text
	within := s.layout.ShardOfCursor(s.cursor) == before
	if !covers(s.layout, s.shard, s.layout.FirstSlot(s.layout.ShardOfCursor(s.cursor))) {
		s.seen = nil
	}
	s.ended = string(s.cursor) == "0" || s.enough != 0 && (within || len(s.keys) >= s.enough)
}

func (s *scanPlan) join(to *resp.Reply) {
	if s.enough != 0 {
		to.Array(2)
		to.Bulk(s.cursor)
	}
	to.Array(len(s.keys))
	for _, key := range s.keys {
		to.Bulk(key)
	}
}

// multiKeyPlan runs a command such as MGET or DEL once for each shard that has some of its keys.
type multiKeyPlan struct {
	layout  *cache.Layout
	planned cache.Layout // the layout that was used to group the keys into parts
	cmd     *cache.Command
	args    [][]byte
	places  [][]int // for each part, the indexes of its keys in the original command
	done    int

	values []resp.Value // the reply to MGET or TS.MADD
	result resp.Value   // the reply to any other command
	counts bool         // an integer reply is a key count, so the parts are summed
}

func newMultiKeyPlan(layout *cache.Layout, cmd *cache.Command, args [][]byte) *multiKeyPlan {
	keys, _ := cmd.CountKeys(args)
	all := make([]int, keys)
	for place := range all {
		all[place] = place
	}
	s := &multiKeyPlan{layout: layout, cmd: cmd, args: args, places: [][]int{all}, counts: countsKeys(cmd)}
	if repliesPerKey(cmd) {
		s.values = make([]resp.Value, keys)
	}
	return s
}

// repliesPerKey reports whether the reply to a Separable command is an array with one element for each key.
func repliesPerKey(cmd *cache.Command) bool {
	return cmd.Has(cache.GetsStrings) || cmd.Name == "ts.madd"
}

// countsKeys reports whether an integer in the reply to a Separable command is a number of keys.
func countsKeys(cmd *cache.Command) bool { return cmd.Name != "msetex" }

func (s *multiKeyPlan) next() ([][]byte, string) {
	if s.done == len(s.places) {
		return nil, ""
	}
	if *s.layout != s.planned {
		key := func(place int) []byte { return s.args[s.cmd.KeyAt(s.args, place)] }
		s.places = append(s.places[:s.done], partition(s.layout, slices.Concat(s.places[s.done:]...), key)...)
		s.planned = *s.layout
	}
	return s.partAt(0), ""
}

func (s *multiKeyPlan) partAt(i int) [][]byte {
	if s.done+i == len(s.places) {
		return nil
	}
	return s.cmd.Part(s.args, s.places[s.done+i])
}

// skip is called instead of add for a part that did not run because its shard split. The part moves to the end of the
// queue.
func (s *multiKeyPlan) skip() {
	skipped := s.places[s.done]
	s.places = append(slices.Delete(s.places, s.done, s.done+1), skipped)
}

func (s *multiKeyPlan) add(reply resp.Value) {
	for i, value := range reply.List {
		s.values[s.places[s.done][i]] = value
	}
	if s.counts {
		reply.Int += s.result.Int
	}
	s.result = reply
	s.done++
}

func (s *multiKeyPlan) join(to *resp.Reply) {
	if s.values == nil {
		appendPlain(to, s.result)
		return
	}
	to.Array(len(s.values))
	for _, value := range s.values {
		appendPlain(to, value)
	}
}

// eachNode runs a command such as PUBLISH or PUBSUB on every node. It merges lists of names and sums numbers.
type eachNode struct {
	args  [][]byte
	peers []string // nodes that have not replied yet; "" is this node
	lists bool     // the reply is a list of names

	names  map[string]bool
	result resp.Value
}

func (e *eachNode) next() ([][]byte, string) {
	if len(e.peers) == 0 {
		return nil, ""
	}
	return e.args, e.peers[0]
}

func (e *eachNode) add(reply resp.Value) {
	if e.peers = e.peers[1:]; reply.Kind == resp.KindError {
		return // skip an unreachable node, whose subscribers get no messages either
	}
	for i := range reply.List {
		if e.lists {
			e.names[string(reply.List[i].Text)] = true
		} else if i < len(e.result.List) {
			reply.List[i].Int += e.result.List[i].Int
		}
	}
	reply.Int += e.result.Int
	e.result = reply
}

func (e *eachNode) join(to *resp.Reply) {
	if !e.lists {
		to.Value(e.result)
		return
	}
	to.Array(len(e.names))
	for _, name := range slices.Sorted(maps.Keys(e.names)) {
		to.BulkString(name)
	}
}
