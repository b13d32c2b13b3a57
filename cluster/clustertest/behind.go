package clustertest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/cluster/origin"
)

// behind is a simulated database that receives the writes of some keys later. For each key one client writes growing numbers. At rest
// the database has had each number with a reply, once and in order.
type behind struct {
	w         *World
	positions map[string]uint64
	values    map[string]string
	history   map[string][]int // by key: the numbers that were stored
	known     map[string][]int // ... and those with a reply
	late      map[string][]int // by key: numbers whose client has not waited for the reply, so they may be written after later ones
	slow      time.Duration

	second     *secondWriter // nil: the clients have not begun
	unreadable bool          // all loads fail
	reliable   bool          // no answer to a store is lost

	storing map[string]bool // with write through, by outbox: a store has no answer yet
}

func newBehind(w *World) *behind {
	return &behind{w: w, positions: map[string]uint64{}, values: map[string]string{}, history: map[string][]int{}, known: map[string][]int{}, late: map[string][]int{}, slow: w.upTo(100 * time.Millisecond)}
}

const behindSetting = "--origin later:* postgres://simulated/db table t write behind ttl 1h timeout 200ms"

// behindPort is the port of one server to the database.
type behindPort struct {
	*behind
	s *server
}

// Load implements origin.Origin.
func (o behindPort) Load(key origin.Key, done func(origin.Found, error)) {
	o.s.host.After(o.w.upTo(o.slow), func() {
		if o.unreadable {
			done(origin.Found{}, errors.New("connection refused"))
			return
		}
		text, ok := o.values[string(key.Name)]
		done(origin.Found{Exists: ok, Value: []byte(text)}, nil)
	})
}

// Store implements origin.Origin. A transaction takes effect at a random instant, also if its server dies before. An answer may be lost.
func (o behindPort) Store(outbox string, from, to uint64, writes []origin.Write, done func(int, error)) {
	if o.storing != nil && len(writes) > 0 {
		if o.storing[outbox] {
			o.w.Failf("origin:O5: %s has two stores in flight, and may take the answer to one for the other", outbox)
		}
		o.storing[outbox] = true
	}
	arrives, err := o.w.upTo(o.slow), errors.New("no answer")
	fails := !o.w.healing && !o.reliable && o.w.OneIn(5)
	o.w.After(arrives, func() {
		before := o.positions[outbox]
		result := o.commit(outbox, from, to, writes)
		o.w.Tracef("the origin at %s %d gets %d to %d: %v; lost: %v", outbox, before, from, to, result, fails)
		if !fails {
			err = result
		}
	})
	if fails && o.w.OneIn(2) {
		arrives /= 2
	}
	o.s.host.After(arrives+o.w.upTo(o.slow)+time.Millisecond, func() {
		delete(o.storing, outbox)
		done(-1, err)
	})
}

func (o behindPort) commit(outbox string, from, to uint64, writes []origin.Write) error {
	if at := o.positions[outbox]; at == to {
		return nil
	} else if at != from {
		o.w.sometimes("late transaction")
		return origin.Elsewhere{Last: at}
	}
	err := o.judge(writes)
	if err != nil {
		return err
	}
	o.positions[outbox] = to
	for _, w := range writes {
		key := string(w.Name)
		n, _ := strconv.Atoi(string(w.Value))
		o.history[key], o.values[key] = append(o.history[key], n), string(w.Value)
	}
	return nil
}

// List implements origin.Origin.
func (o behindPort) List(_ string, _ []byte, done func([][]byte, []byte, error)) {
	done(nil, nil, origin.ErrNoList)
}

// Follow implements origin.Origin.
func (o behindPort) Follow(origin.Follower) {}

// Triggers implements origin.Origin.
func (o behindPort) Triggers(done func(string, error)) { done("", origin.ErrNoTriggers) }

// Close implements origin.Origin.
func (o behindPort) Close() {}

// behindWriter is the script of the client that writes a key.
type behindWriter struct {
	*behind
	key string
	n   int
}

func (s *behindWriter) next() []string {
	s.n++
	return []string{"SET", s.key, strconv.Itoa(s.n)}
}

func (s *behindWriter) replied(args []string, r nodetest.Reply) {
	switch text := string(r.Raw); {
	case text == "+OK\r\n":
		s.known[s.key] = append(s.known[s.key], s.n)
	case !strings.HasPrefix(text, "-ORIGIN "):
		s.w.Failf("%q returns %.100q", args, r.Raw)
	}
}

func (s *behindWriter) unclear(_ []string, _ time.Duration, late bool) {
	if late {
		s.late[s.key] = append(s.late[s.key], s.n)
	}
}

func (s *behindWriter) refused() {}

// check compares the database with the replies after the run.
func (o *behind) check() {
	for _, s := range o.w.servers {
		if got := o.w.ask(s, "ORIGIN", "WAIT", "30000"); got != ":0\r\n" {
			o.w.Failf("origin:O7: %s has unsent writes at rest: %.100q", s.name, got)
		}
	}
	o.checkRows("origin:O6")
}

// checkRows compares the rows of the database with the replies to writes, and with the cache.
func (o *behind) checkRows(id string) {
	if o.second != nil {
		o.second.checkWords()
	}
	for _, key := range slices.Sorted(maps.Keys(o.known)) {
		all, known := o.history[key], o.known[key]
		ordered := slices.DeleteFunc(slices.Clone(all), func(n int) bool { return slices.Contains(o.late[key], n) })
		if once := slices.Compact(slices.Sorted(slices.Values(all))); len(once) != len(all) || !slices.IsSorted(ordered) {
			o.w.Failf("%s: the writes of %s were stored in the wrong order, or twice: %v", id, key, all)
		}
		for _, n := range known {
			if !slices.Contains(ordered, n) {
				o.w.Failf("%s: %s %d is lost: %v", id, key, n, all)
			}
		}
		for _, s := range o.w.servers {
			o.w.soon(func() string { // a write whose outcome is unknown may still wait for room on the disk
				if got := o.w.ask(s, "GET", key); got != "$"+strconv.Itoa(len(o.values[key]))+"\r\n"+o.values[key]+"\r\n" && !strings.HasPrefix(got, "-MOVED ") {
					return fmt.Sprintf("%s: %s is %q at rest, and %q in its origin", id, key, got, o.values[key])
				}
				return ""
			})
		}
	}
}
