package nodetest

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/origin"
	"duva/resp"
)

// Origin is a simulated database behind the node: the rows that applications change. Each row has a version, and some
// versions delete the row. A world has an Origin if its settings have the setting origin.
type Origin struct {
	w     *World
	rows  map[string]int // versions; 0: the row never existed
	Loads map[string]int // number of loads of each key
	Slow  time.Duration  // longest time of a load
	Fails int            // one load or store in so many fails; 0: none
	Size  int            // least length of a loaded value
	Busy  int            // so many further loads are outdated by a change of their row, whose notice arrives first

	// Fault, unless it is nil, returns the delay and the error of a load. It does not concern checks.
	Fault func(key string) (time.Duration, error)

	// Once, unless it is nil, returns the value for each load, or nil for a missing key. It must not be cached.
	Once func(key string) []byte

	Notices
	Noticed map[string]int // versions of rows that all later reads must see

	Checks    int                      // how often the node has asked whether the origin works
	Answers   bool                     // all checks succeed
	Broken    map[string]bool          // keys whose loads and stores fail as if the origin were down
	Lifetimes map[string]time.Duration // of rows that must not be used afterwards
	Partial   []string                 // the stored writes that change only some fields: "key field field .."

	Values     map[string]string // the values that the node has written; nil if its settings do not allow that
	Refuses    func(value string) bool
	Rival      func()            // another writer, who acts before each transaction; may be nil
	Unwritable string            // a fault of the setup, because of which all stores fail; "": there is none
	Stores     int               // transactions that have changed something
	History    []string          // all values in the order in which they were stored: "key value"
	positions  map[string]uint64 // of outboxes
}

func newOrigin(w *World) *Origin {
	o := &Origin{w: w, rows: map[string]int{}, Loads: map[string]int{}, Slow: time.Millisecond, positions: map[string]uint64{}}
	o.Notices = Notices{Sending: o.observe, Later: func(f func()) { w.host.After(w.upTo(o.Slow), f) }}
	o.Noticed = map[string]int{}
	if w.Config.Origins[0].Writes() {
		o.Values = map[string]string{}
	}
	return o
}

// text returns a version of a row. ok is false if this version does not exist: each seventh one, and 0.
func (o *Origin) text(version int) (_ string, ok bool) {
	return "v" + strconv.Itoa(version), version%7 != 0
}

// Change gives a row its next version.
func (o *Origin) Change(key string) {
	o.rows[key]++
	o.notice(key)
}

// Load implements origin.Origin. The key row: cannot exist. The row is read at a random instant, and the answer is on its way after that.
func (o *Origin) Load(key origin.Key, done func(origin.Found, error)) {
	name := string(key.Name)
	o.Loads[name]++
	if name == "row:" {
		o.w.host.After(0, func() { done(origin.Found{Unasked: true}, nil) })
		return
	}
	fault := o.fault(name)
	read, back := o.w.upTo(o.Slow/2), o.w.upTo(o.Slow/2)
	if o.Fault != nil {
		read, fault = o.Fault(name)
	}
	if o.Once != nil && fault == nil {
		value := o.Once(name)
		o.w.host.After(read+back, func() { done(origin.Found{Exists: value != nil, Value: value, Once: true}, nil) })
		return
	}
	o.w.host.After(read, func() {
		text, ok := o.text(o.rows[name])
		if o.Values != nil {
			text, ok = o.Values[name]
		}
		if o.Busy > 0 {
			o.Busy--
			o.Change(name)
			back += 500 * o.Slow
		}
		o.w.host.After(back, func() {
			switch {
			case fault != nil:
				done(origin.Found{}, fault)
			case strings.HasPrefix(text, dumped):
				done(origin.Found{Exists: true, Dump: []byte(text[len(dumped):])}, nil)
			case ok:
				value := make([]byte, max(len(text), o.Size))
				copy(value, text)
				done(origin.Found{Exists: true, Value: value, TTL: o.Lifetimes[name], Firm: o.Lifetimes[name] > 0}, nil)
			default:
				done(origin.Found{}, nil)
			}
		})
	})
}

// Check implements origin.Checker.
func (o *Origin) Check(key origin.Key, done func(error)) {
	o.Checks++
	var err error
	if !o.Answers {
		err = o.fault(string(key.Name))
	}
	o.w.host.After(o.w.upTo(o.Slow), func() { done(err) })
}

// fault returns the error of the next request for a key, or nil.
func (o *Origin) fault(key string) error {
	switch {
	case o.Broken[key]:
		return errors.New("internal error")
	case o.Fails > 0 && o.w.oneIn(o.Fails):
		return errors.New("connection refused")
	}
	return nil
}

// List implements origin.Origin. A page has two keys.
func (o *Origin) List(_ string, after []byte, done func([][]byte, []byte, error)) {
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(o.rows)), func(key string) bool { return key <= string(after) })
	page := sliceutil.Bytes(keys[:min(len(keys), 2)]...)
	var next []byte
	if len(keys) > 2 {
		next = page[1]
	}
	o.w.host.After(o.w.upTo(o.Slow), func() { done(page, next, nil) })
}

// Triggers implements origin.Origin.
func (o *Origin) Triggers(done func(string, error)) { done("", origin.ErrNoTriggers) }

// Close implements origin.Origin.
func (o *Origin) Close() {}

// Rows are keys whose values are in an Origin. For each key one client changes the row, and then deletes the key from the
// cache or writes the new value there. Other clients read the keys. Once the deletion has its reply, nobody may read an older
// version.
type Rows struct {
	w     *World
	known map[string]int // by key: the version that all later reads must see
	Read  int            // versions that clients have read
	Down  int            // errors because of a failed load
}

// NewRows returns the rows of the world's origin.
func NewRows(w *World) *Rows { return &Rows{w: w, known: map[string]int{}} }

// Writer starts the client that changes a key.
func (r *Rows) Writer(key string, commands int) *Peer {
	style := Style{Window: 1 << 20, Depth: 1, Commands: commands, ThinkMax: r.w.upTo(20 * time.Millisecond), DelayMax: r.w.upTo(time.Millisecond), End: EndClose}
	return r.w.NewPeerWith(style, "writer "+key, commands, &rowWriter{r, key})
}

// Reader starts a client that reads keys.
func (r *Rows) Reader(name string, commands int, keys []string) *Peer {
	return r.w.NewPeer("reader "+name, commands, &rowReader{Rows: r, keys: keys})
}

type rowWriter struct {
	*Rows
	key string
}

func (s *rowWriter) Connected(int64) {}

func (s *rowWriter) Next() Command {
	o := s.w.Origin
	o.Change(s.key)
	version := o.rows[s.key]
	args := []string{pick(s.w, "DEL", "UNLINK"), s.key}
	if text, ok := o.text(version); ok && s.w.oneIn(4) {
		args = []string{"SET", s.key, text, "PX", "30"}
	}
	return Command{Args: args, Judge: func(reply Reply) error {
		switch {
		case reply.Kind != resp.KindError:
			s.known[s.key] = version
		case !strings.HasPrefix(string(reply.Raw), "-OOM "):
			return errors.New("want no error")
		}
		return nil
	}}
}

type rowReader struct {
	*Rows
	keys []string
}

func (s *rowReader) Connected(int64) {}

func (s *rowReader) Next() Command {
	keys := []string{pick(s.w, s.keys...)}
	args := []string{"GET", keys[0]}
	if s.w.oneIn(3) {
		keys = append([]string(nil), s.keys...)
		rand.New(s.w.World).Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
		keys = keys[:1+s.w.Rand.IntN(len(keys))]
		args = append([]string{"MGET"}, keys...)
	}
	var least []int
	return Command{
		Args: args,
		Sent: func() {
			for _, key := range keys {
				least = append(least, max(s.known[key], s.w.Origin.Noticed[key]))
			}
		},
		Judge: func(r Reply) error {
			if strings.HasPrefix(string(r.Raw), "-ORIGIN ") {
				s.Down++
				return nil
			}
			values := r.List
			if args[0] == "GET" {
				values = []resp.Value{r.Value}
			}
			for i, v := range values {
				if err := s.check(keys[i], v, least[i]); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

// check compares a value with all versions that a client may read.
func (s *rowReader) check(key string, v resp.Value, least int) error {
	for version := least; version <= s.w.Origin.rows[key]; version++ {
		if text, ok := s.w.Origin.text(version); ok == !v.Null && (v.Null || text == string(v.Text)) {
			s.Read++
			return nil
		}
	}
	return fmt.Errorf("%s is %v, want version %d to %d", key, v, least, s.w.Origin.rows[key])
}
