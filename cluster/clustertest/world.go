package clustertest

import (
	"cmp"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"duva/cache"
	"duva/cluster/internal/bufpool"
	"duva/cluster/node/nodetest"
	"duva/cluster/replica/replicatest"
)

// World is a simulated cluster with its clients.
type World struct {
	*nodetest.World
	Plan Plan

	servers      []*server
	lastServer   int // number of servers so far
	intrusion    intrusion
	lastOutsider int // number of outsiders so far
	net          network
	clients      []*client
	registers    registers
	rows         *rows   // nil: there is no database behind the cluster
	behind       *behind // ... that receives writes later
	through      *through
	copiers      []*copier
	incrementers int
	ghost        ghost
	corruption   corruption
	pace         pace
	renewed      int         // 1: the setting join of a server has the present addresses of the others; 0: it has their first ones
	items        cache.Items // scratch space for the hash of a shard
	wrong        *server     // the only one whose clock is wrong; nil: none
	healing      bool        // the faults have ended, and the clients send no new commands
	labels       map[string]int

	forked   bool   // any disks may have been set back, so the ghost's facts need not hold: see rollback
	reshaped bool   // the operator has added or removed a server in memory
	emptied  string // the first line of a log about keys that a cluster in memory has deleted; "": there is none

	subscribes bool          // clients subscribe, so the check of disconnections needs to know of snapshots
	lastDeath  time.Duration // when a process last ended

	Commands, Answered, Frames int
}

// Plan holds the choices that follow from the seed.
type Plan struct {
	Servers, Shards, Factor int
	Zones                   int  // number of availability zones, over which the servers are dealt; 0: they have none
	Private, Sharers, Keys  int  // clients with keys of their own, clients that share keys, and the number of these keys
	Readers, Copiers        int  // clients that read the shared keys: from any replica, and with CLIENT TRACKING
	Hoarders                int  // clients that write more than maxmemory
	Incrementers            int  // clients with WATCH and transactions; none beside hoarders
	Jobbers                 int  // clients that push elements or wait for them; none beside hoarders
	Consumers               int  // clients that add entries to a stream, or consume them as a group; none beside hoarders
	Packers                 int  // clients with lists, hashes, sets and sorted sets
	Documenters             int  // clients with JSON documents and the other types beyond the classic ones
	Meter                   bool // a client appends to a time series with a compaction rule
	Scripts                 bool // clients send a third of their commands as scripts
	Rows                    int  // keys that live in a database behind the cluster
	Follow                  bool // the database reports its changes
	Synced                  bool // with Follow: the line has lag and verify, and writers send ORIGIN SYNC
	Behind                  int  // keys whose writes a database receives later
	Through                 int  // ... before the replies
	Reads                   string
	Replicated              bool          // the servers have --replicated, and there is one shard
	Busy                    bool          // clients hardly rest, and the cluster must stay at rest for some seconds in the end
	Clocks                  bool          // wall clocks jump
	ReplaceAfter            time.Duration // the setting replace-after; 0: the default

	Volatile bool // the servers have --storage memory
	Reckless bool // ... and majorities of them may end
	Flushes  bool // the test deletes all keys now and then
	Corrupts bool // the keys of single replicas change by themselves

	Compresses bool // a third of the processes compress each value, and must agree with the others
	Upgrades   bool // servers with disks begin with the level before the newest

	Memory []int  // maxmemory of each server in a world without hoarders; nil: no limit
	Policy string // maxmemory-policy for Memory

	OddPolicies bool // with Hoarders: the initial servers other than the first have allkeys-lru

	Cores int   // of each machine; 0: one
	RAM   int64 // of each machine; 0: the servers do not know it

	Patience          time.Duration // after which half of the clients close a connection without a reply; 0: never
	Think             time.Duration // the longest time between a reply and the next command, outside of a rush: see pace
	SyncMax           time.Duration // the longest time that a disk needs to sync
	Segment, Snapshot int64         // bytes of a segment of the log, and of the entries for which a snapshot is taken
	LogBytes          int64         // the length at which the log aims; 0: 64 MiB

	Distance  time.Duration // the longest latency of the link to a server; each has its own
	Loss      int           // datagrams per mille
	Duration  time.Duration // of the faults
	Faults    int
	Splits    int  // that the operator orders
	AutoSplit bool // the setting

	SpreadKeys string // the setting
	Events     string // the setting notify-keyspace-events

	ChunkBytes int // of a snapshot between nodes; 0: the default

	publishers publishers // 0: the seed chooses them
}

// publishers is a kind of clients that publish. A world has one kind, so that its check knows all messages.
type publishers int

const (
	plainMessages     publishers = iota + 1 // see messages
	pipelinedMessages                       // see outbox
	messagesOfWrites                        // see announcers
)

// busyOneIn is the share of busy worlds. Each of them takes five times the processor time of another world.
const busyOneIn = 16

// DrawPlan draws a plan from the world's seed.
func DrawPlan(w *nodetest.World) Plan {
	one := func(of ...int) int { return of[w.Rand.IntN(len(of))] }
	p := Plan{
		Servers: one(1, 2, 3, 3, 3, 4, 5), Shards: one(1, 1, 2, 5), Factor: one(1, 2, 3, 3, 3, 5), Private: one(1, 2), Sharers: one(2, 3, 4), Keys: one(1, 1, 3),
		Think: time.Duration(one(400, 1000, 2000)) * time.Millisecond, SyncMax: time.Duration(one(100, 1000, 20_000)) * time.Microsecond,
		Segment: int64(one(16, 64)) << 10, Snapshot: int64(one(1, 4, 16<<10)) << 10,
		Reads: []string{"linearizable", "lease"}[one(0, 0, 1)], Readers: one(0, 1, 2), Copiers: one(0, 1), Clocks: one(0, 0, 1) == 1,
		Loss: one(0, 10, 300), Duration: time.Duration(one(3, 4, 6)) * time.Second, Patience: time.Duration(one(0, 200, 200, 1500)) * time.Millisecond, Faults: one(3, 8, 15),
	}
	if p.Busy = w.OneIn(busyOneIn); p.Busy {
		p.Think, p.Faults, p.Snapshot = time.Duration(one(10, 30, 100))*time.Millisecond, one(0, p.Faults, p.Faults, p.Faults), 8*p.Snapshot
		p.Hoarders, p.Shards = one(0, 0, 2), one(p.Shards, p.Shards, 12)
	}
	if p.Hoarders == 0 {
		p.Incrementers = one(0, 3, 6)
	}
	if w.Seed()%2 == 0 && p.Hoarders == 0 {
		p.Packers = 1
	}
	if w.Seed()%3 == 0 && p.Hoarders == 0 {
		p.Jobbers = 5
	}
	if w.Seed()%5 == 0 && p.Hoarders == 0 {
		p.Consumers = 5
	}
	if p.Replicated = w.Seed()%7 < 2; p.Replicated {
		p.Shards = 1
	}
	p.Zones = []int{0, 3, 2}[w.Seed()/2%3]
	p.Scripts = w.Seed()/4%2 == 0
	p.Distance = []time.Duration{0, 0, 3 * time.Millisecond, 20 * time.Millisecond}[w.Seed()%13%4]
	p.Corrupts = w.Seed()%11 < 3
	p.Compresses = true
	p.Upgrades = w.Seed()%19 < 4
	if w.Seed()%3 == 1 || p.Upgrades || p.Hoarders > 0 {
		p.Documenters = 1
	}
	p.drawSpread(w.Seed())
	if p.Reads == "lease" && w.Seed()%17 > 2 { // a leader treats both alike
		p.Reads = leaseAll
	}
	p.Meter = w.Seed()%3 == 2 || p.Reads == leaseAll
	if w.Seed()%4 == 1 {
		p.Behind = int(1 + w.Seed()/4%3)
	}
	if w.Seed()%4 == 2 {
		p.Through = int(1 + w.Seed()/4%3)
	}
	if w.Seed()%4 == 3 {
		p.Rows, p.Follow = int(1+w.Seed()/4%3), w.Seed()%8 == 7
	}
	return p
}

// settings returns the settings of a server. For the first ones, join has the addresses of all of them, and for later ones and those
// that have moved it has the addresses of all others. So it has for the last of the first servers after its disk was replaced, because it would create
// a second cluster otherwise.
func (w *World) settings(of *server) []string {
	p := &w.Plan
	var join []string
	last := !slices.ContainsFunc(w.servers, func(s *server) bool { return s != of && s.number < p.Servers }) // of the first ones
	for _, s := range w.servers {
		if later := of.number >= p.Servers || of.moved || of.replaced && last; later && s != of || !later && s.number < p.Servers {
			join = append(join, clientAddress(s.seat, s.moves*w.renewed))
		}
	}
	all := []string{"--cluster", "yes", "--join", strings.Join(join, ","), "--shards", strconv.Itoa(p.Shards), "--replication-factor", strconv.Itoa(p.Factor)}
	if p.Replicated {
		all = append(all, "--replicated", "yes")
	}
	if p.Volatile {
		all = append(all, "--storage", "memory")
	}
	if p.SpreadKeys != "" && !of.takesSpread() {
		all = append(all, "--spread-keys", p.SpreadKeys)
	}
	if of.outsider() { // its flags replace join
		return all
	}
	if p.Events != "" {
		all = append(all, "--notify-keyspace-events", p.Events)
	}
	if p.AutoSplit {
		all = append(all, "--auto-split", "yes")
	}
	if p.Zones > 0 {
		all = append(all, "--availability-zone", of.zone())
	}
	if p.Reads != "" {
		all = append(all, "--reads", p.Reads)
	}
	if p.ReplaceAfter != 0 {
		all = append(all, "--replace-after", p.ReplaceAfter.String())
	}
	if w.rows != nil {
		all = append(all, w.rows.setting())
	}
	if w.behind != nil {
		all = append(all, behindSetting)
	}
	if w.through != nil {
		all = append(all, w.through.setting)
	}
	if p.Hoarders > 0 {
		unequal := int(w.Seed()/8%2) * (of.number % 3) << 19
		all = append(all, "--maxmemory", strconv.Itoa(2<<20-unequal), "--maxmemory-policy", w.policy())
	}
	if p.OddPolicies && of.number > 0 && of.number < p.Servers {
		all = append(all, "--maxmemory-policy", "allkeys-lru")
	}
	if p.Memory != nil {
		all = append(all, "--maxmemory", strconv.Itoa(p.Memory[of.number]), "--maxmemory-policy", p.Policy)
	}
	return all
}

// zone returns the setting availability-zone of a server in a world with zones.
func (s *server) zone() string { return "z" + strconv.Itoa(s.number%s.w.Plan.Zones) }

// guardsKeys reports whether the server must stay a member, because only its policy protects the keys without a TTL.
func (s *server) guardsKeys() bool { return s.w.Plan.OddPolicies && s.number == 0 }

// policy returns the setting maxmemory-policy.
func (w *World) policy() string {
	all := []string{"noeviction", "volatile-lru", "noeviction", "volatile-lfu", "volatile-random", "volatile-ttl",
		"volatile-lhd"}
	return all[w.Seed()%uint64(len(all))]
}

// Run runs a cluster for each seed.
func Run(t *testing.T, plan func(*nodetest.World) Plan) { runSeeds(t, 1, plan) }

// heapLimit bounds the heap during the seeds, unless GOMEMLIMIT is lower. The pools of actors keep a finished world alive for two
// collections. So a larger heap has more such worlds, which make it larger again.
const heapLimit = 3 << 30

// runSeeds is Run for one in so many seeds.
func runSeeds(t *testing.T, part int, plan func(*nodetest.World) Plan) {
	runPlans(t, nodetest.Options{Bare: true, Usual: 100, Part: part}, plan)
}

// runPlans is Run for the seeds that the options select.
func runPlans(t *testing.T, seeds nodetest.Options, plan func(*nodetest.World) Plan) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), heapLimit)))
	var all tally
	t.Run("seeds", func(t *testing.T) {
		nodetest.Run(t, seeds, func(t *testing.T, bare *nodetest.World) {
			w := newWorld(bare, plan(bare))
			w.run()
			w.countFollowerReads()
			t.Logf("%+v: %d commands, %d frames, %d steps, %v, trace %x", w.Plan, w.Commands, w.Frames, w.Steps(), w.Elapsed(), w.TraceHash())
			all.add(w.labels)
		})
	})
	t.Log(all.String())
}

// tally counts the labels that all seeds have reached.
type tally struct {
	mu     sync.Mutex
	labels map[string]int
}

func (a *tally) add(labels map[string]int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.labels == nil {
		a.labels = map[string]int{}
	}
	for label, n := range labels {
		a.labels[label] += n
	}
}

func (a *tally) String() string {
	text := ""
	for _, label := range slices.Sorted(maps.Keys(a.labels)) {
		text += fmt.Sprintf("\n%8d %s", a.labels[label], label)
	}
	return text
}

func newWorld(bare *nodetest.World, p Plan) *World {
	bufpool.Scrub()
	w := &World{World: bare, Plan: p, labels: map[string]int{}, renewed: 1}
	w.ghost = newGhost()
	if p.Rows > 0 {
		w.rows = newRows(w)
	}
	if p.Behind > 0 {
		w.behind = newBehind(w)
	}
	if p.Through > 0 {
		w.through = newThrough(w)
	}
	w.Observe = w.look // it traces no messages between actors, because they would hide the rest of the trace
	w.net = network{w: w, cuts: map[wire]bool{}, short: map[wire]bool{}, clogs: map[wire]time.Duration{}, relayed: map[string]int64{}}
	for range p.Servers {
		w.newServer()
	}
	return w
}

// sometimes counts an event that some run should reach.
func (w *World) sometimes(label string) { w.labels[label]++ }

// struck counts a fault of a server, and notes it in the trace.
func (w *World) struck(s *server, fault string) {
	w.sometimes(fault)
	w.Tracef("---- fault at %s: %s", s.name, fault)
}

func (w *World) upTo(d time.Duration) time.Duration { return w.UpTo(d) }

// millis returns the wall clock at a time of the world.
func (w *World) millis(at time.Duration) int64 { return w.Millis() - (w.Elapsed() - at).Milliseconds() }

// run runs the plan: first with faults, then without them until the cluster is at rest.
func (w *World) run() {
	w.planStops()
	w.planCorruption()
	w.planUpgrade()
	for _, s := range w.servers {
		w.After(w.upTo(500*time.Millisecond), s.start)
	}
	if w.Plan.Volatile && !w.OneIn(4) { // such a cluster takes seconds to form, and most faults should strike later
		w.until(restWithin, w.unsettled)
	}
	if w.Plan.OddPolicies { // a server's policy protects no key before that server is a member
		w.until(restWithin, w.unsettled)
	}
	w.registers = registers{w: w, calls: make([][]replicatest.Call, w.Plan.Keys)}
	for i := range w.Plan.Hoarders { // they would evict keys of the private clients
		name := "hoarder" + strconv.Itoa(i)
		w.newClient(name, newHoarder(w, name))
		w.Plan.Private = 0
	}
	for i := range w.Plan.Private {
		name := "private" + strconv.Itoa(i)
		w.newClient(name, newPrivate(w, name)).db = int(w.Seed()+uint64(i)) % 3
	}
	for i := range w.Plan.Sharers {
		w.newClient("sharer"+strconv.Itoa(i), &sharer{r: &w.registers})
	}
	for i := range w.Plan.Readers {
		w.newClient("reader"+strconv.Itoa(i), &sharer{r: &w.registers, reads: true}).readonly = true
	}
	for i := 0; w.Plan.Replicated && !w.Plan.Reckless && w.Plan.Splits == 0 && i < 3; i++ {
		name := "banker" + strconv.Itoa(i)
		w.newClient(name, &banker{w: w, name: name})
	}
	if w.Plan.Reckless {
		w.newVersioners()
	}
	w.newPipeliner()
	if w.Plan.Hoarders == 0 && !w.Plan.Reckless && !w.Plan.Flushes { // in other worlds keys may vanish
		w.newOrderer()
		w.newBulker("bulker")
		w.newSweeper()
	}
	for range w.Plan.Copiers {
		w.newCopier()
	}
	for range w.Plan.Incrementers {
		w.newIncrementer()
	}
	for i := range w.Plan.Packers {
		name := "packer" + strconv.Itoa(i)
		w.newClient(name, &packer{w, name})
	}
	for i := range w.Plan.Documenters {
		name := "documenter" + strconv.Itoa(i)
		w.newClient(name, &documenter{w: w, name: name})
	}
	var meter *meter
	if w.Plan.Meter && w.Plan.Memory == nil && !w.Plan.Reckless && !w.Plan.Flushes {
		meter = w.newMeter()
	}
	for i := range w.Plan.Rows {
		w.newClient("writer of "+w.rows.keys()[i], w.rows.writer(w.rows.keys()[i]))
		w.newClient("row reader"+strconv.Itoa(i), &rowReader{rows: w.rows})
		w.newClient("row replica reader"+strconv.Itoa(i), &rowReader{rows: w.rows}).readonly = true
	}
	if w.behind != nil {
		w.behind.addSecondWriter("later:", false)
	}
	if w.through != nil {
		w.through.addSecondWriter("now:", true)
	}
	for i := range w.Plan.Behind {
		key := "later:" + strconv.Itoa(i)
		w.newClient("writer of "+key, &behindWriter{behind: w.behind, key: key})
	}
	for i := range w.Plan.Through {
		key := "now:" + strconv.Itoa(i)
		w.newClient("writer of "+key, &behindWriter{behind: w.through.behind, key: key})
		w.newClient("reader of "+key, &throughReader{through: w.through, key: key})
	}
	jobs := nodetest.NewJobs(w.World, jobKeys...)
	for i := range w.Plan.Jobbers {
		w.newClient("jobber"+strconv.Itoa(i), &jobWorkload{w: w, jobs: jobs, pushes: i < 2})
	}
	messages := new(messages)
	var announcers *announcers
	losesKeys := w.Plan.Hoarders > 0 || w.Plan.Memory != nil || w.Plan.Reckless || w.Plan.Flushes || w.Plan.Corrupts
	bySeed := []publishers{plainMessages, plainMessages, pipelinedMessages, messagesOfWrites, messagesOfWrites}
	switch kind := cmp.Or(w.Plan.publishers, bySeed[w.Seed()%5]); {
	case kind == plainMessages:
		messages = w.newMessages()
	case losesKeys:
	case kind == pipelinedMessages:
		w.sendOutboxes(1)
	default:
		announcers = w.newAnnouncers()
	}
	sessions := &sessions{w: w}
	if w.Plan.Events != "" && !losesKeys {
		sessions = w.newSessions()
	}
	var batches *batcher
	if w.Plan.SpreadKeys != "" && !losesKeys {
		batches = w.newBatcher()
	}
	consumers := &consumers{w: w, acked: map[string]acks{}}
	for i := range w.Plan.Consumers {
		name := "consumer" + strconv.Itoa(i)
		w.newClient(name, &consumer{consumers: consumers, name: name, adds: i < 2})
	}
	if w.subscribes {
		w.planStalls()
	}
	w.planSplits()
	w.planIntrusions()
	for range w.Plan.Faults {
		w.After(w.upTo(w.Plan.Duration), func() {
			w.rush()
			w.After(w.upTo(rushTime), w.strike)
		})
	}
	w.pass(w.Plan.Duration)
	w.peace()
	w.lookAtLosses()
	w.soon(func() string { return messages.missing(false) })
	if announcers != nil {
		announcers.check()
	}
	if why := messages.needless(); why != "" {
		w.Failf("%s", why)
	}
	w.registers.judge()
	if !w.Failed() {
		w.soon(sessions.missing)
	}
	if batches != nil && !w.Failed() {
		batches.check()
	}
	if w.Plan.Incrementers > 0 && !w.Failed() {
		w.checkIncrements()
	}
	if meter != nil && !w.Failed() {
		meter.check()
	}
	if w.Plan.Jobbers > 0 && !w.Failed() {
		jobs.CheckLists(w.jobsIn)
	}
	if w.Plan.Consumers > 0 && !w.Failed() {
		consumers.check()
	}
	if w.rows != nil && !w.Failed() {
		w.rows.check()
	}
	if w.behind != nil && !w.Failed() {
		w.behind.check()
	}
	if w.through != nil && !w.Failed() {
		w.through.check()
	}
	if !losesKeys && len(w.servers) > 1 && !w.Failed() {
		w.checkOutboxes()
	}
	// A shard in memory loses its keys with its majority.
	if announcers != nil && len(w.servers) >= 3 && (!w.Plan.Volatile || w.topology().Factor >= 3) && !w.Failed() {
		announcers.checkDelays()
	}
	if w.Plan.Clocks && w.Plan.Hoarders == 0 && !w.Failed() && w.OneIn(4) {
		w.correctClocks()
	}
}

// pass runs the world for d, or until a failure.
func (w *World) pass(d time.Duration) {
	end := w.Elapsed() + d
	w.After(d, func() {})
	w.RunUntil(func() bool { return w.Failed() || w.Elapsed() >= end }, d)
}

// strike carries out a random fault.
func (w *World) strike() {
	if w.healing {
		return
	}
	s := w.anyServer()
	groups := w.topology().Groups()
	if l := w.leader(groups[w.Rand.IntN(len(groups))]); l != nil && w.OneIn(2) { // half of all faults strike a leader
		s = l
	}
	if w.OneIn(12) {
		w.strikeBandwidth(w.anyServer())
	}
	if w.Plan.Volatile {
		w.strikeVolatile(s)
		return
	}
	switch w.Rand.IntN(21) {
	case 12:
		if w.Plan.Clocks && (w.wrong == nil || w.wrong == s) && len(w.servers) > 2 {
			w.struck(s, "clock set")
			w.wrong, s.host.Ahead = s, []time.Duration{0, time.Hour, -time.Hour, 400 * time.Millisecond}[w.Rand.IntN(4)]
		}
	case 13, 14, 15:
		w.strikeDisk(s)
	case 16, 17, 18:
		w.strikeNetwork(s)
	case 11:
		w.move(s)
	case 19:
		w.swap(s, w.anyServer())
	case 20:
		w.setBack(s)
	case 10:
		w.changeFactor(1 + w.Rand.IntN(5))
	case 5:
		w.grow()
	case 6:
		if !s.guardsKeys() {
			w.retire(s)
		}
	case 7:
		if !s.guardsKeys() {
			w.replaceDisk(s)
		}
	case 8:
		w.blackout()
	case 9:
		w.order(s, func(string) {}, "FAILOVER")
	case 0, 1:
		if s.up {
			s.crash(w.OneIn(2))
			s.startLater()
		}
	case 2:
		w.isolate(s)
		w.struck(s, "isolated")
		w.After(w.upTo(3*time.Second), w.net.heal)
	case 3:
		other := w.anyServer()
		w.net.cuts[wire{s.number, other.number}] = true
		w.struck(s, "one-way cut")
		w.After(w.upTo(3*time.Second), w.net.heal)
	case 4:
		w.stall(s, w.upTo(2*time.Second))
	}
}

// stall stops a server for d. In half of the cases its monotonic clock stops too.
func (w *World) stall(s *server, d time.Duration) {
	if s.up && s.stalled < w.Elapsed() {
		s.process.paused = w.Elapsed()
	}
	s.stalled = max(s.stalled, w.Elapsed()+d)
	if w.OneIn(2) {
		w.struck(s, "paused")
		s.host.Pause(d)
		return
	}
	w.struck(s, "suspended")
	s.host.Suspend(d)
}

func (w *World) strikeDisk(s *server) {
	switch w.Rand.IntN(3) {
	case 0:
		w.struck(s, "no room on the disk")
		s.full = true
		w.After(w.upTo(time.Second), func() { s.full = false })
	case 1:
		w.struck(s, "slow disk")
		s.slow = w.upTo(300 * time.Millisecond)
		w.After(w.upTo(2*time.Second), func() { s.slow = 0 })
	case 2:
		s.fails = []string{"write", "sync", "syncdir"}[w.Rand.IntN(3)]
	}
}

func (w *World) strikeNetwork(s *server) {
	switch w.Rand.IntN(4) {
	case 3:
		w.struck(s, "long packets lost")
		w.losesLong(s)
		w.After(w.upTo(3*time.Second), w.net.heal)
	case 0:
		w.struck(s, "slow network")
		w.net.slow = w.upTo(50 * time.Millisecond)
		w.After(w.upTo(2*time.Second), w.net.heal)
	case 1:
		w.struck(s, "slow data")
		w.net.clogs[wire{s.number, w.anyServer().number}] = w.upTo(time.Second)
		w.After(w.upTo(3*time.Second), w.net.heal)
	case 2:
		if all := s.streams(); len(all) > 0 {
			w.struck(s, "connection reset")
			all[w.Rand.IntN(len(all))].reset()
		}
	}
}

// losesLong makes the network lose the long packets of a server. The short ones still arrive.
func (w *World) losesLong(s *server) {
	for _, other := range w.servers {
		w.net.short[wire{s.number, other.number}] = true
	}
}

// isolate cuts all wires of a server.
func (w *World) isolate(s *server) {
	w.Tracef("%s is cut off", s.name)
	for _, other := range w.servers {
		if other != s {
			w.net.cuts[wire{s.number, other.number}], w.net.cuts[wire{other.number, s.number}] = true, true
		}
	}
}

// forwards reports whether the nodes of a replicated server pass on commands instead of entries: with origins, or without a copy.
func (p *Plan) forwards() bool {
	if !p.Replicated {
		return p.SpreadKeys != "" // with a list, sharded nodes do so, too
	}
	return p.Rows > 0 || p.Behind > 0 || p.Through > 0 || p.Servers > p.Factor || p.Splits > 0
}
