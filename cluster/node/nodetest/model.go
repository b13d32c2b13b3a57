package nodetest

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"duva/resp"
)

// Model predicts the replies to the commands of one client. It keeps keys and session in plain maps, runs each command
// in the simplest way, and shares no code with package cache.
//
// No other client may change these keys: all keys in the client's own databases, and those with its prefix in the
// others.
type Model struct {
	Prefix    string
	Owns      func(db int) bool // reports whether the client owns all keys of a database
	Databases int
	Late      int64 // how many milliseconds an expired key may stay in memory: the sweep period

	dbs     []map[string]*entry // expired items stay until Late has passed
	created int64               // number of items created so far
	walks   map[int]*walk       // the SCAN under way in each database

	// The state of the session.
	db    int
	proto int8
	name  string
	id    int64

	multi   bool
	queue   [][]string // the commands since MULTI
	aborted bool       // one of them was refused
}

// entry is the item of a key.
type entry struct {
	value    string
	deadline int64 // milliseconds since the epoch; 0: none
	raw      bool  // the value was changed in place, which OBJECT ENCODING reports
	born     int64 // number of the item that created the key; later items of an existing key keep it
}

// walk is a complete iteration with SCAN, from cursor 0 to cursor 0.
type walk struct {
	cursor string
	must   map[string]int64 // keys that existed at the start, with entry.born
	seen   map[string]bool
}

// NewModel creates the model of a client without keys.
func NewModel(prefix string, databases int, owns func(db int) bool) *Model {
	m := &Model{Prefix: prefix, Owns: owns, Databases: databases, walks: map[int]*walk{}, proto: 2}
	m.dbs = make([]map[string]*entry, databases)
	for db := range m.dbs {
		m.dbs[db] = map[string]*entry{}
	}
	return m
}

// Clone returns a copy with the same keys.
func (m *Model) Clone() *Model {
	c := *m
	c.dbs, c.walks = make([]map[string]*entry, len(m.dbs)), maps.Clone(m.walks)
	for db, keys := range m.dbs {
		c.dbs[db] = make(map[string]*entry, len(keys))
		for key, e := range keys {
			copied := *e
			c.dbs[db][key] = &copied
		}
	}
	return &c
}

// Connected starts a new session.
func (m *Model) Connected(id int64) {
	m.db, m.proto, m.name, m.id = 0, 2, "", id
	m.endMulti()
}

// call is a command that the model runs.
type call struct {
	*Model
	args   []string
	now    int64 // milliseconds
	at     int64 // microseconds
	out    resp.Reply
	accept func(v resp.Value) error // if not nil, judges a reply that has several correct values
}

// Judge runs a command in the model and returns an error if the reply is wrong.
func (m *Model) Judge(args []string, r Reply) error {
	c := &call{Model: m, args: args, now: r.Millis(), at: r.At}
	c.out.Proto = m.proto
	c.run()
	if c.accept != nil {
		return c.accept(r.Value)
	}
	if string(c.out.Buf) != string(r.Raw) {
		return fmt.Errorf("want %.300q", c.out.Buf)
	}
	return nil
}

// modelCommand is a row of the table of commands. It counts arity as Redis does.
type modelCommand struct {
	arity int
	run   func(*call)
}

func (c *call) run() {
	name := strings.ToLower(c.args[0])
	cmd, ok := modelCommands[name]
	if sub := name; ok && cmd.run == nil { // a command with subcommands
		if len(c.args) > 1 {
			sub = name + "|" + strings.ToLower(c.args[1])
			if cmd, ok = modelCommands[sub]; !ok {
				c.fail("ERR unknown subcommand '" + c.args[1] + "'. Try " + strings.ToUpper(name) + " HELP.")
				c.aborted = c.multi
				return
			}
		}
		name = sub
	}
	switch n := len(c.args); {
	case !ok:
		text := "ERR unknown command '" + c.args[0] + "'"
		if n > 1 {
			text += ", with args beginning with: "
		}
		for _, a := range c.args[1:] {
			text += "'" + a + "' "
		}
		c.fail(text)
	case cmd.run == nil, cmd.arity > 0 && n != cmd.arity, n < -cmd.arity:
		c.fail("ERR wrong number of arguments for '" + name + "' command")
	case c.multi && name != "multi" && name != "exec" && name != "discard":
		c.queue = append(c.queue, c.args)
		c.out.Simple("QUEUED")
		return
	default:
		cmd.run(c)
		return
	}
	c.aborted = c.multi
}

func (c *call) fail(text string) { c.out.Error(text) }

// get returns the item of a key, or nil if there is none or it has expired.
func (c *call) get(key string) *entry { return c.getIn(c.db, key) }

func (c *call) getIn(db int, key string) *entry {
	e := c.dbs[db][key]
	if e == nil || !e.live(c.now) {
		return nil
	}
	return e
}

func (e *entry) live(now int64) bool { return e.deadline == 0 || e.deadline > now }

// put stores an item. If its deadline has passed, put deletes the key instead.
func (c *call) put(db int, key string, e entry) {
	if !e.live(c.now) {
		delete(c.dbs[db], key)
		return
	}
	if old := c.getIn(db, key); old != nil {
		e.born = old.born
	} else {
		c.created++
		e.born = c.created
	}
	c.dbs[db][key] = &e
}

func (c *call) set(key, value string, deadline int64) {
	c.put(c.db, key, entry{value: value, deadline: deadline})
}

// remove deletes a key and reports whether it existed.
func (c *call) remove(key string) bool {
	there := c.get(key) != nil
	delete(c.dbs[c.db], key)
	return there
}

// setDeadline sets the deadline of an existing key. It deletes the key if the deadline has passed.
func (c *call) setDeadline(key string, deadline int64) {
	c.get(key).deadline = deadline
	if deadline <= c.now {
		delete(c.dbs[c.db], key)
	}
}

// Live returns the keys of a database that have not expired, sorted.
func (m *Model) Live(db int, now int64) []string {
	var keys []string
	for _, k := range slices.Sorted(maps.Keys(m.dbs[db])) {
		if m.dbs[db][k].live(now) {
			keys = append(keys, k)
		}
	}
	return keys
}

// Present returns the largest number of keys that a database may hold in memory: the live ones, and the expired ones
// that no sweep had to delete yet.
func (m *Model) Present(db int, now int64) int {
	maps.DeleteFunc(m.dbs[db], func(_ string, e *entry) bool { return !e.live(now - m.Late) })
	return len(m.dbs[db])
}

// owned reports whether the client owns a key.
func (m *Model) owned(db int, key string) bool { return m.Owns(db) || strings.HasPrefix(key, m.Prefix) }

// texts returns the elements of a reply, which must be bulk strings.
func texts(v resp.Value) ([]string, error) {
	list := make([]string, 0, len(v.List))
	for _, e := range v.List {
		if e.Kind != resp.KindBulk {
			return nil, fmt.Errorf("want bulk strings, got the element %v", e)
		}
		list = append(list, string(e.Text))
	}
	return list, nil
}

func (c *call) keys() {
	pattern, now, db := c.args[1], c.now, c.db
	c.accept = func(v resp.Value) error {
		got, err := texts(v)
		if err != nil || v.Kind != resp.KindArray {
			return fmt.Errorf("want an array of strings: %w", err)
		}
		slices.Sort(got)
		var want []string
		for _, k := range c.Live(db, now) {
			if ok, _ := path.Match(pattern, k); ok {
				want = append(want, k)
			}
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("want these keys in any order: %q", want)
		}
		return nil
	}
}

// scan runs SCAN cursor [COUNT n], with the cursor of the walk under way. A walk must return each key that exists from
// its start to its end, no key twice, and only keys that exist.
func (c *call) scan() {
	db, now, cursor := c.db, c.now, c.args[1]
	if cursor == "0" {
		w := &walk{must: map[string]int64{}, seen: map[string]bool{}}
		for _, k := range c.Live(db, now) {
			w.must[k] = c.dbs[db][k].born
		}
		c.walks[db] = w
	}
	w := c.walks[db]
	if w == nil { // SWAPDB has ended the walk, so SCAN promises nothing
		w = &walk{seen: map[string]bool{}}
	}
	c.accept = func(v resp.Value) error {
		if v.Kind != resp.KindArray || len(v.List) != 2 || v.List[0].Kind != resp.KindBulk {
			return fmt.Errorf("want a cursor and an array")
		}
		got, err := texts(v.List[1])
		if err != nil {
			return err
		}
		for _, k := range got {
			switch {
			case !c.owned(db, k):
			case w.seen[k]:
				return fmt.Errorf("SCAN returns %q twice", k)
			case c.getIn(db, k) == nil:
				return fmt.Errorf("SCAN returns %q, which does not exist", k)
			}
			w.seen[k] = true
		}
		w.cursor = string(v.List[0].Text)
		if w.cursor != "0" {
			return nil
		}
		delete(c.walks, db)
		for _, k := range slices.Sorted(maps.Keys(w.must)) {
			if e := c.getIn(db, k); e != nil && e.born == w.must[k] && !w.seen[k] {
				return fmt.Errorf("SCAN has ended and never returned %q", k)
			}
		}
		return nil
	}
}

func (c *call) dbsize() {
	least, most := len(c.Live(c.db, c.now)), c.Present(c.db, c.now)
	c.accept = func(v resp.Value) error {
		if v.Kind != resp.KindInt || v.Int < int64(least) || v.Int > int64(most) {
			return fmt.Errorf("want %d to %d", least, most)
		}
		return nil
	}
}

func (c *call) randomKey() {
	live := c.Live(c.db, c.now)
	if len(live) == 0 {
		c.out.Null()
		return
	}
	c.accept = func(v resp.Value) error {
		if v.Kind != resp.KindBulk || !slices.Contains(live, string(v.Text)) {
			return fmt.Errorf("want one of %q", live)
		}
		return nil
	}
}

// database parses the number of a database.
func (c *call) database(arg string) (db int, ok bool) {
	n, err := strconv.Atoi(arg)
	switch {
	case err != nil:
		c.fail("ERR value is not an integer or out of range")
	case n < 0 || n >= c.Databases:
		c.fail("ERR DB index is out of range")
	default:
		return n, true
	}
	return 0, false
}

// Expires reports whether an item has its deadline between two times, in milliseconds since the epoch.
func (m *Model) Expires(from, to int64) bool {
	for _, keys := range m.dbs {
		for _, e := range keys {
			if e.deadline != 0 && e.deadline >= from && e.deadline <= to {
				return true
			}
		}
	}
	return false
}
