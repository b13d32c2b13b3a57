package nodetest

import (
	"errors"
	"strconv"
	"strings"

	"duva/resp"
)

// Increments are keys with numbers. Several clients increment them by WATCH, GET, MULTI, SET and EXEC. Each transaction also
// counts itself with INCR. If the value of a key is less than this count, an update was lost.
type Increments struct {
	w     *World
	keys  []string
	done  []int // increments of each key
	maybe []int // those that a log may have lost, or not
	nils  int   // transactions that did not run
}

// NewIncrements creates the keys.
func NewIncrements(w *World, keys ...string) *Increments {
	return &Increments{w: w, keys: keys, done: make([]int, len(keys)), maybe: make([]int, len(keys))}
}

// Add starts a client that increments the keys with so many commands.
func (n *Increments) Add(name string, commands int) *Peer {
	return n.w.NewPeerWith(Style{Window: 1 << 20, Depth: 1, Commands: commands, End: EndClose}, name, commands, &incrementer{Increments: n})
}

// Check compares the numbers with the increments, and requires that some of them succeeded and others failed.
func (n *Increments) Check(get func(key string) string) {
	sum := 0
	for i, key := range n.keys {
		got, _ := strconv.Atoi(get(key)) // "" if there was no increment
		if counted, _ := strconv.Atoi(get(CounterOf(key))); counted != got {
			n.w.Failf("%s is %d after %d transactions", key, got, counted)
		}
		if got < n.done[i] || got > n.done[i]+n.maybe[i] {
			n.w.Failf("%s is %d after %d increments, and %d that are not certain", key, got, n.done[i], n.maybe[i])
		}
		sum += got
	}
	if sum == 0 || n.nils == 0 {
		n.w.Failf("%d increments, and %d transactions did not run", sum, n.nils)
	}
}

// CounterOf returns the key that counts the transactions for another key. Both have the same slot.
func CounterOf(key string) string { return "{" + key + "}count" }

// Increment returns the commands between MULTI and EXEC for a key whose watched value is read.
func Increment(key string, read int64) (set, count []string) {
	return []string{"SET", key, strconv.FormatInt(read+1, 10)}, []string{"INCR", CounterOf(key)}
}

// incrementer is the script of one client. step counts its commands since the last EXEC.
type incrementer struct {
	*Increments
	key, step int
	value     int64
	failed    bool // a command since the last EXEC has failed: no leader was known
}

func (s *incrementer) Connected(int64) { s.step = 0 }

func (s *incrementer) Next() Command {
	s.step++
	switch s.step {
	case 1:
		s.key, s.failed = s.w.Rand.IntN(len(s.keys)), false
		return Command{Args: []string{"WATCH", s.keys[s.key]}, Judge: s.expect("+OK\r\n")}
	case 2:
		return Command{Args: []string{"GET", s.keys[s.key]}, Judge: func(r Reply) (err error) {
			if r.Kind == resp.KindError {
				return s.fail(r)
			}
			if s.value = 0; !r.Null {
				s.value, err = strconv.ParseInt(string(r.Text), 10, 64)
			}
			return err
		}}
	case 3:
		return Command{Args: []string{"MULTI"}, Judge: is("+OK\r\n")}
	case 4:
		set, _ := Increment(s.keys[s.key], s.value)
		return Command{Args: set, Judge: s.expect("+QUEUED\r\n")}
	case 5:
		_, count := Increment(s.keys[s.key], s.value)
		return Command{Args: count, Judge: s.expect("+QUEUED\r\n")}
	}
	s.step = 0
	if s.failed {
		return Command{Args: []string{"DISCARD"}, Judge: is("+OK\r\n")}
	}
	return Command{Args: []string{"EXEC"}, Judge: func(r Reply) error {
		switch {
		case r.Null:
			s.nils++
		case r.Kind == resp.KindArray && len(r.List) == 2:
			s.done[s.key]++
		case strings.HasPrefix(string(r.Raw), "-UNKNOWN "):
			s.maybe[s.key]++
		default:
			return s.fail(r)
		}
		return nil
	}}
}

// expect returns the check of a reply, which may also be an error because no leader is known.
func (s *incrementer) expect(want string) func(Reply) error {
	return func(r Reply) error {
		if r.Kind == resp.KindError {
			return s.fail(r)
		}
		return is(want)(r)
	}
}

func (s *incrementer) fail(r Reply) error {
	s.failed = true
	if !strings.HasPrefix(string(r.Raw), "-CLUSTERDOWN ") {
		return errors.New("want another reply")
	}
	return nil
}
