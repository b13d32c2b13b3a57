package commandgen

import (
	"maps"
	"slices"

	"duva/cache"
)

// Tenant generates the commands of a client that shares its server with others. It modifies only keys with its own
// prefix. It first runs each command on a private keyspace to measure how much memory the command really needs.
type Tenant struct {
	g     *Generator
	bytes int

	space *cache.Space
	empty int             // memory used by space when it has no keys
	keys  map[string]bool // keys that the commands have used since Reset
}

// NewTenant returns a tenant whose keys, plus the requests and replies of one batch, fit in the given number of bytes.
func NewTenant(seed uint64, prefix string, bytes int) *Tenant {
	g := New(seed)
	g.prefix = prefix
	g.size = min(g.size, 1+bytes/4000)
	g.length = min(g.length, 1+bytes/8)
	g.choices = map[string]string{"milliseconds": "1 10"} // bounds how long XREAD blocks
	t := &Tenant{g: g, bytes: bytes}
	t.Reset()
	return t
}

// Reset starts over with no keys. It returns the command that the client must run in each database to delete the old
// ones.
func (t *Tenant) Reset() Command {
	del := append(Command{"del", t.g.prefix}, slices.Sorted(maps.Keys(t.keys))...)
	t.keys = map[string]bool{}
	t.space = cache.NewKeyspace(cache.Layout{Shards: 1, Owners: 1, Databases: Databases}).All()
	t.empty = t.space.Used()
	return del
}

// Next returns the next batch. If full is true, the tenant's memory budget is used up, and the client must send the
// batch and then call Reset.
func (t *Tenant) Next(now cache.Millis) (batch []Command, full bool) {
	t.g.now = now
	inFlight := 0
	for _, c := range t.draw() {
		call := c.Call(table(), t.space.Layout())
		call.Now = now
		t.space.Do(call)
		inFlight += c.Bytes() + call.Reply.Len()
		if t.space.Used()-t.empty+inFlight > t.bytes {
			return batch, true
		}
		for i := range call.Keys {
			t.keys[c[call.Cmd.KeyAt(call.Args, i)]] = true
		}
		batch = append(batch, c)
	}
	return batch, false
}

// draw returns either commands that fill a key, or repeated invocations of a few commands, since applications often
// repeat the same command.
func (t *Tenant) draw() (commands []Command) {
	g := t.g
	g.group = g.pick(g.groups...)
	if key := g.keyOf(g.group); !t.keys[key] || g.oneIn(10) {
		return append([]Command{{"del", key}}, g.fill(key)...)
	}
	for range 1 + g.rand.IntN(4) {
		r := g.row()
		for r.Flags&cache.DenyOOM == 0 && !g.oneIn(3) { // prefer commands that allocate memory
			r = g.row()
		}
		if r.changesOtherKeys() {
			continue
		}
		calls := 1
		if r.HasKeys() && r.Flags&cache.Blocking == 0 {
			calls = g.pick(1, 1, 5, 40)
		}
		for range calls {
			commands = append(commands, g.command(r))
		}
	}
	return commands
}

// changesOtherKeys reports whether the command writes to keys that it does not name, as FLUSHDB does.
func (r *row) changesOtherKeys() bool { return r.Flags&cache.Write != 0 && !r.HasKeys() }

// Bytes estimates the memory that any server needs to hold the parsed command.
func (c Command) Bytes() int {
	const perCommand, perWord = 200, 32
	bytes := perCommand
	for _, word := range c {
		bytes += perWord + len(word)
	}
	return bytes
}
