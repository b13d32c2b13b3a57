package workloadtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"duva/config"
)

// mode is a way to run the servers.
type mode string

const (
	standalone mode = "standalone"
	logged     mode = "log"
	replicated mode = "replicated"
	inMemory   mode = "in-memory"
	sharded    mode = "sharded"
)

func (m mode) nodes() int {
	if m == standalone || m == logged {
		return 1
	}
	return 3
}

// all returns the numbers of the nodes.
func (m mode) all() []int { return []int{0, 1, 2}[:m.nodes()] }

// kind says which rules hold on a day.
type kind string

const (
	roomy   kind = "roomy"   // all keys and clients fit into maxmemory
	full    kind = "full"    // the sessions have filled maxmemory
	pressed kind = "pressed" // two clients ask for more memory than the servers have
	turning kind = "turning" // one application replaces all keys, and knows which must stay
)

// scale has the sizes in which simulated and real days differ, because a simulated one must be cheap.
type scale struct {
	maxMemories  []int
	traffic      int // the bytes that a habit sends or receives, roughly
	batches      int // that a habit takes from the command table
	pressedOneIn int
	pressesAlone bool          // pressed days have a single server
	runsReleases bool          // an upgrade begins with the program of the last release
	longestWait  time.Duration // for a reply while a majority is healthy; 0: any
	longRound    time.Duration // of the application on a turning day
}

// plan has the choices that follow from a seed.
type plan struct {
	scale
	seed        uint64
	kind        kind
	mode        mode
	shards      int // of a cluster
	policy      string
	compression bool
	maxMemory   int
	unlimited   bool    // maxMemory only sizes the data and the machine, and the servers do not get it
	fill        float64 // the part of maxMemory that is in use before the habits begin
	session     int     // bytes of a session
	cores       int
	spareRAM    int // beyond the rule of the manual
	habits      []habit

	event         event
	lateEvent     bool // on a full day, it meets the reports instead of the habits
	unequal       bool // all nodes but day.follower begin with extraMemory
	extraMemory   int  // by which a limit may exceed maxMemory
	earlierPolicy string
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func drawPlan(seed uint64, s scale) plan {
	r := rand.New(rand.NewPCG(seed, 0))
	p := plan{
		scale:       s,
		seed:        seed,
		kind:        pick(r, roomy, roomy, full, turning),
		event:       pick(r, events...),
		shards:      1,
		policy:      pick(r, "allkeys-", "volatile-") + pick(r, "lhd", "lhd", "lru", "lru", "lfu", "lrm", "random"),
		compression: r.IntN(2) == 0,
		maxMemory:   pick(r, s.maxMemories...),
		fill:        1,
		cores:       pick(r, 1, 2, 2, 8, 64),
		spareRAM:    pick(r, 0, 0, 64<<20, 8<<30, 8<<30),
		habits:      []habit{{"table", table}, pick(r, habits...), pick(r, habits...)},
	}
	p.mode = pick(r, p.event.modes...)
	if p.event.has(slows) { // a slow follower matters most while keys are evicted
		p.kind = pick(r, p.kind, full)
	}
	p.session = p.maxMemory / pick(r, 300, 600, 1100)
	if p.mode == sharded {
		p.shards = pick(r, 2, 3, 3, 12)
	}
	if r.IntN(15) == 0 {
		p.policy = "volatile-ttl"
	}
	switch {
	case r.IntN(s.pressedOneIn) == 0:
		p.kind = pressed
		p.compression = p.compression || r.IntN(2) == 0 // it lets clients ask for more than maxmemory
		p.spareRAM = 0
		if s.pressesAlone {
			p.mode = pick(r, standalone, standalone, logged)
		}
		if !slices.Contains(p.event.modes, p.mode) {
			p.event = calm
		}
		order := r.Perm(len(pressures))
		p.habits = []habit{pressures[order[0]], pressures[order[1]]}
	case p.kind == roomy:
		p.drawRoom(r)
	}
	p.drawChanges(r)
	return p
}

// drawChanges makes the choices that depend on the event.
func (p *plan) drawChanges(r *rand.Rand) {
	if p.mode.nodes() == 1 && p.event.has(interrupts) { // an upgrade is a restart there
		p.event.effect |= stopsAll
	}
	p.lateEvent = p.kind == full && r.IntN(3) > 0
	p.unequal = p.mode.nodes() > 1 && !p.unlimited && (r.IntN(2) == 0 || p.event.has(slows) && p.lateEvent)
	if p.unequal || p.event.has(lowersLimit|raisesLimit) {
		p.extraMemory = p.maxMemory / 8
	}
	scope := pick(r, "allkeys-", "volatile-")
	p.earlierPolicy = scope + pick(r, "lhd", "lru", "lfu", "random")
	if p.kind != turning {
		return
	}
	p.policy, p.earlierPolicy = scope+"lhd", scope+"lru"
	// LRU keeps the promises too, except that all keys of a replayed log count as just used, as in Redis.
	if r.IntN(4) == 0 && !p.event.killsAll() {
		p.policy, p.earlierPolicy = p.earlierPolicy, p.policy
	}
}

// changeOf returns the bytes by which the event changes the limit in one direction.
func (p *plan) changeOf(direction effect) int {
	if p.event.has(direction) {
		return p.extraMemory
	}
	return 0
}

// drawRoom makes the choices that only a cache with room has.
func (p *plan) drawRoom(r *rand.Rand) {
	p.fill = pick(r, 0.05, 0.4, 0.65, 0.8)
	if r.IntN(4) == 0 {
		p.policy = "noeviction"
	}
	switch r.IntN(10) {
	case 0:
		p.unlimited = true
	case 1:
		p.maxMemory *= 64
		p.fill /= 64
	}
}

// ram returns the memory of each machine.
func (p *plan) ram() int {
	limit := int64(p.maxMemory + p.extraMemory)
	cfg := config.Config{MaxMemory: limit, AppendOnly: p.mode != standalone, Compression: p.compression}
	return int(cfg.NeededRAM(p.cores)) + p.spareRAM
}

// flags returns the settings of each server, without its addresses and its directory.
func (p *plan) flags() []string {
	flags := []string{"--save", "", "--maxmemory-policy", p.policy}
	if !p.unlimited {
		flags = append(flags, "--maxmemory", strconv.Itoa(p.maxMemory))
	}
	if p.compression {
		flags = append(flags, "--compression", "yes")
	}
	return append(flags, map[mode][]string{
		standalone: {"--shutdown-on-sigterm", "save"},
		logged:     {"--appendonly", "yes"},
		replicated: {"--replicated", "yes"},
		inMemory:   {"--replicated", "yes", "--storage", "memory"},
		sharded:    {"--cluster", "yes", "--shards", strconv.Itoa(p.shards), "--redirect", "forward"},
	}[p.mode]...)
}

func (p *plan) String() string {
	return fmt.Sprintf("a %s day with %s, %s, %d cores, %d MiB of RAM, filled to %.3f with sessions of %d bytes: %v",
		p.kind, p.event.name, p.mode, p.cores, p.ram()>>20, p.fill, p.session, p.flags())
}
