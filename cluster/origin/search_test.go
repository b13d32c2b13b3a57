package origin

import (
	"flag"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

var searchStates = flag.Int("search.states", 50_000, "how many states the search visits, for all its beginnings together")

// The search visits all states that one key of an origin can reach, breadth first, with the shipped Table, Outbox and Breaker. See
// scene. Each request to the origin may take effect at any moment, and its answer may arrive at any later one.
//
// Clients read and change the key. After each reply the search checks that all replies so far are possible if each command took
// effect at one moment between its beginning and its reply: see claim. Without write through, a change is one in the origin that
// ends with a deletion in the cache. So no reply may be older than the last deletion.
//
// All searches begin with the value 0 in the origin, and an empty cache.
var searches = []*search{
	{name: "reads, changes and deletions", commands: "gu", budget: budget{commands: 5, evictions: 1, refreshes: 1}},
	{name: "reads, changes and failures", commands: "gu", budget: budget{commands: 4, faults: 2, refreshes: 1}, failures: 4},
	{name: "writes through", commands: "gsad", through: true, budget: budget{commands: 4, evictions: 1}},
	{name: "writes through, refreshes", commands: "gs", through: true, budget: budget{commands: 3, refreshes: 1}},
	{name: "writes through, lost answers", commands: "gs", through: true, budget: budget{commands: 4, faults: 1, evictions: 1, expiries: 1}},
	{name: "writes through, refusals", commands: "ga!", through: true, budget: budget{commands: 4, evictions: 1}},
	{name: "writes through, an origin that goes down", commands: "ga", through: true, budget: budget{commands: 3, faults: 2, pauses: 1}, failures: 4},
	{name: "writes through, changes by others", commands: "gs", through: true, budget: budget{commands: 3, evictions: 1, others: 1}},
	{name: "writes through, restarts", commands: "gsa", through: true, budget: budget{commands: 4, restarts: 1}},
	{name: "writes through, other leaders", commands: "gsa", through: true, log: true, budget: budget{commands: 4, evictions: 1, restarts: 1}},
	{name: "writes behind, other leaders", commands: "gsa", log: true, budget: budget{commands: 4, evictions: 1, faults: 1, restarts: 1}},
	{name: "writes behind, refreshes", commands: "gs", log: true, budget: budget{commands: 4, evictions: 1, refreshes: 1, restarts: 1}},
}

// search is a beginning, and the rules for all states that follow from it.
type search struct {
	budget
	name     string
	commands string // that clients send: see operation
	through  bool
	failures int  // of the origin until now
	log      bool // another server can lead, and continues with the value in the cache. Without through it means write behind
	without  rule

	fault   string // why the search has ended
	trail   *trail
	seen    map[uint64]struct{}
	queue   []*scene
	reached map[string]int
}

// rule is a rule that a search leaves out. The other rules are in the code that the search runs.
type rule uint8

const (
	none         rule = iota
	onlyOnce          // the origin stores a write only if it follows the last one
	appliedFirst      // a client has the value of a load after the log has it
)

// budget limits events that are always possible.
type budget struct{ commands, evictions, refreshes, faults, pauses, expiries, others, restarts int }

// trail is the way to a state.
type trail struct {
	act  act
	from *trail
}

// run visits at most n states. It ends at the first fault.
func (x *search) run(n int) (visited int) {
	x.seen, x.queue, x.reached = map[uint64]struct{}{}, nil, map[string]int{}
	x.push(x.begin())
	for ; len(x.queue) > 0 && visited < n && x.fault == ""; visited++ {
		s := x.queue[0]
		x.queue[0], x.queue = nil, x.queue[1:]
		acts := s.acts()
		x.check(s, s.stuck(acts))
		for _, a := range acts {
			next := s.after(a)
			x.check(next, next.fault)
			x.push(next)
		}
	}
	return visited
}

func (x *search) check(s *scene, fault string) {
	if fault != "" && x.fault == "" {
		x.fault, x.trail = fault, s.trail
	}
}

func (x *search) push(s *scene) {
	h := s.hash()
	if _, ok := x.seen[h]; !ok {
		x.seen[h] = struct{}{}
		x.queue = append(x.queue, s)
	}
}

// explain logs the way to the fault.
func (x *search) explain(t *testing.T) {
	var way []act
	for to := x.trail; to != nil; to = to.from {
		way = append(way, to.act)
	}
	s := x.begin()
	for _, a := range slices.Backward(way) {
		text := s.describe(a)
		s = s.after(a)
		t.Logf("%-50s %s", text, s)
	}
}

func TestSearchFindsNoOldValue(t *testing.T) { // origin:O4, origin:O5
	for i, left := 0, simtest.Rounds(*searchStates); i < len(searches); i++ {
		x := searches[i]
		n := x.run(left / (len(searches) - i))
		left -= n
		if x.fault != "" {
			x.explain(t)
			t.Fatalf("%s: %s", x.name, x.fault)
		}
		t.Logf("%s: %d states, all: %v, %v", x.name, n, len(x.queue) == 0, x.reached)
		assert.NotZero(t, x.reached["a reply"])
		x.seen, x.queue = nil, nil
	}
}

// Each of these rules is necessary: without it the search finds a fault.
func TestSearchNeedsEachRule(t *testing.T) {
	simtest.Slow(t)
	for _, x := range []*search{
		{without: onlyOnce, commands: "gs", through: true, budget: budget{commands: 3, faults: 1, evictions: 1}},
		{without: onlyOnce, commands: "gs", log: true, budget: budget{commands: 3, evictions: 1, restarts: 1}},
		{without: appliedFirst, commands: "gs", through: true, log: true, budget: budget{commands: 4, evictions: 1, restarts: 1}},
	} {
		t.Log(x.run(100_000), "states", x.fault)
		assert.NotEmpty(t, x.fault, "%+v", x.without)
	}
}
