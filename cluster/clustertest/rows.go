package clustertest

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/cluster/origin"
)

// rows are a simulated database behind the cluster. For each key one client changes the row, and then deletes the key from the cache.
// Other clients read the keys. Once the deletion has its reply, nobody may read an older version. With follow, nobody deletes keys, and only
// notices keep the cache up to date.
type rows struct {
	w        *World
	versions map[string]int // 0: the row never existed
	known    map[string]int // the versions that all later reads must see
	loads    map[string]int
	slow     time.Duration
	follow   bool // the servers receive notices of the changes
	read     int
	servers  []*rowOrigin // of the present lives

	irregular func(key []byte) bool // see origin.IrregularKeys
}

func newRows(w *World) *rows {
	return &rows{w: w, versions: map[string]int{}, known: map[string]int{}, loads: map[string]int{}, slow: w.upTo(20 * time.Millisecond), follow: w.Plan.Follow}
}

// setting returns the setting origin of all servers.
func (r *rows) setting() string {
	if r.w.Plan.Synced {
		return "--origin row:* postgres://simulated/db table t follow log ttl 1h absent 1h stale 0 lag 3s verify 20"
	}
	if r.follow {
		return "--origin row:* redis://simulated follow yes ttl 1h absent 1h"
	}
	return "--origin row:* redis://simulated ttl 300ms absent 50ms"
}

// keys returns the keys of the rows, each in another slot.
func (r *rows) keys() []string { return []string{"row:a", "row:b", "row:c"}[:r.w.Plan.Rows] }

// rowText returns a version of a row. ok is false if this version does not exist: each seventh one, and 0.
func rowText(version int) (_ string, ok bool) { return "v" + strconv.Itoa(version), version%7 != 0 }

// change gives a row its next version, and sends notices to all servers.
func (r *rows) change(key string) (version int) {
	return r.announce(key)()
}

// announce begins a change. Loads see it only after commit.
func (r *rows) announce(key string) (commit func() (version int)) {
	visible := map[*rowOrigin]func(){}
	for _, o := range r.servers {
		visible[o] = o.Announce(key)
	}
	return func() int {
		r.versions[key]++
		for _, o := range r.servers {
			if visible[o] == nil { // it has started meanwhile
				visible[o] = o.Announce(key)
			}
			visible[o]()
		}
		return r.versions[key]
	}
}

// rowOrigin is the port of one server to the rows.
type rowOrigin struct {
	*rows
	nodetest.Notices
	s *server
}

// Irregular implements origin.IrregularKeys.
func (o *rowOrigin) Irregular() func(key []byte) bool { return o.irregular }

func (r *rows) port(s *server) *rowOrigin {
	o := &rowOrigin{rows: r, s: s}
	host := s.host
	o.Later = func(f func()) { host.After(r.w.upTo(r.slow), f) }
	r.servers = slices.DeleteFunc(r.servers, func(old *rowOrigin) bool { return old.s == s })
	r.servers = append(r.servers, o)
	return o
}

// Load implements origin.Origin. The row is read at a random instant, and the answer is on its way after that.
func (o *rowOrigin) Load(key origin.Key, done func(origin.Found, error)) {
	name := string(key.Name)
	o.loads[name]++
	fails := o.w.Plan.Faults > 0 && !o.w.healing && o.w.OneIn(30)
	o.s.host.After(o.w.upTo(o.slow), func() {
		text, ok := rowText(o.versions[name])
		o.s.host.After(o.w.upTo(o.slow), func() {
			if fails {
				done(origin.Found{}, errors.New("connection refused"))
				return
			}
			done(origin.Found{Exists: ok, Value: []byte(text)}, nil)
		})
	})
}

// Store implements origin.Origin.
func (o *rowOrigin) Store(string, uint64, uint64, []origin.Write, func(int, error)) {
	panic("clustertest: the rows accept no writes")
}

// List implements origin.Origin.
func (o *rowOrigin) List(_ string, _ []byte, done func([][]byte, []byte, error)) {
	done(nil, nil, origin.ErrNoList)
}

// Triggers implements origin.Origin.
func (o *rowOrigin) Triggers(done func(string, error)) { done("", origin.ErrNoTriggers) }

// Close implements origin.Origin.
func (o *rowOrigin) Close() {}

// rowWriter is the script of the client that changes a row. Only the reply to its DEL says that the new version is visible.
type rowWriter struct {
	*rows
	key     string
	version int
}

func (s *rowWriter) next() []string {
	s.version = s.change(s.key)
	if s.follow {
		return []string{"EXISTS", s.key}
	}
	return []string{"DEL", s.key}
}

func (s *rowWriter) replied(args []string, r nodetest.Reply) {
	if r.Raw[0] != ':' {
		s.w.Failf("%q returns %.100q", args, r.Raw)
	}
	if !s.follow {
		s.known[s.key] = s.version
	}
}

func (s *rowWriter) unclear([]string, time.Duration, bool) {}
func (s *rowWriter) refused()                              {}

// syncWriter is the script of a client that changes a row, and then sends ORIGIN SYNC. After OK, nobody may read an
// older version. Now and then it stalls or cuts the notices of a server.
type syncWriter struct {
	rowWriter
}

func (s *syncWriter) disturb() {
	if len(s.servers) == 0 {
		return
	}
	w, o := s.w, s.servers[s.w.Rand.IntN(len(s.servers))]
	switch {
	case !o.s.up:
	case w.OneIn(40):
		o.Stalled = true
		o.s.host.After(w.upTo(5*time.Second), o.Resume)
	case w.OneIn(80):
		o.s.host.After(0, func() { o.Cut(func(connect func()) { o.s.host.After(w.upTo(time.Second), connect) }) })
	}
}

func (s *syncWriter) next() []string {
	s.disturb()
	s.version = s.versions[s.key]
	commit := s.announce(s.key)
	if s.w.OneIn(2) {
		s.version = commit()
	} else {
		s.w.After(s.w.upTo(3*s.slow), func() { commit() })
	}
	return []string{"ORIGIN", "SYNC", "500", s.key}
}

func (s *syncWriter) replied(args []string, r nodetest.Reply) {
	switch word, _, _ := strings.Cut(r.Value.String(), " "); word {
	case "+OK":
		s.known[s.key] = s.version
	case "-ORIGIN", "-TRYAGAIN":
	default:
		s.w.Failf("%q returns %.100q", args, r.Raw)
	}
}

// writer returns the script of the client that changes a row.
func (r *rows) writer(key string) script {
	if r.w.Plan.Synced {
		return &syncWriter{rowWriter{rows: r, key: key}}
	}
	return &rowWriter{rows: r, key: key}
}

// rowReader is the script of a client that reads rows.
type rowReader struct {
	*rows
	least int
}

func (s *rowReader) next() []string {
	key := s.keys()[s.w.Rand.IntN(s.w.Plan.Rows)]
	s.least = s.known[key]
	return []string{"GET", key}
}

func (s *rowReader) replied(args []string, r nodetest.Reply) {
	if strings.HasPrefix(string(r.Raw), "-ORIGIN ") {
		s.w.sometimes("reply: ORIGIN")
		return
	}
	for version := s.least; version <= s.versions[args[1]]; version++ {
		if text, ok := rowText(version); ok == !r.Null && (r.Null || text == string(r.Text)) {
			s.read++
			s.w.sometimes("row read")
			return
		}
	}
	s.w.Failf("origin:O4: %s is %.100q, want version %d to %d", args[1], r.Raw, s.least, s.versions[args[1]])
}

func (s *rowReader) unclear([]string, time.Duration, bool) {}
func (s *rowReader) refused()                              {}

// check compares the cache with the rows after the run.
func (r *rows) check() {
	for _, s := range r.w.servers {
		if r.w.Plan.Synced && !strings.Contains(r.w.ask(s, "INFO", "origin"), ",wrong=0") {
			r.w.Failf("verify has raised a false alarm on %s", s.name)
		}
	}
	for _, key := range r.keys() {
		for _, s := range r.w.servers {
			if !r.follow {
				r.w.ask(s, "DEL", key)
			}
		}
		want := "$-1\r\n"
		if text, ok := rowText(r.versions[key]); ok {
			want = fmt.Sprintf("$%d\r\n%s\r\n", len(text), text)
		}
		for _, s := range r.w.servers {
			r.w.soon(func() string { // an origin may count as down, and its notices may wait for room on the disk
				got := r.w.ask(s, "GET", key)
				if got == want || strings.HasPrefix(got, "-MOVED ") {
					return ""
				}
				why := fmt.Sprintf("origin:O4: %s is %q at rest, and %q in its origin", key, got, want)
				if !r.follow && !strings.HasPrefix(got, "-ORIGIN ") { // the value would expire meanwhile
					r.w.Failf("%s", why)
				}
				return why
			})
		}
	}
}
