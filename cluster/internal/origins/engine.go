package origins

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/findings"
	"duva/cluster/internal/commit"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/level"
	"duva/cluster/internal/origins/freshness"
	"duva/cluster/origin"
	"duva/cluster/session"
	"duva/cluster/tracking"
	"duva/cluster/waiting"
	"duva/config"
	"duva/persist/rdb"
	"duva/resp"
)

const (
	Whole          = cache.ShardNumbers
	markedLevel    = level.Terms
	longestPause   = 100 * 365 * 24 * time.Hour
	staleBatchKeys = 1024

	DeliveryMessages, PiecesOfWhole = deliveryMessages, journalPartitions
	LoadingClient, SilentClient     = loadingClient, silentClient
	AuxUnsent                       = auxUnsent
	AuxBacklog, AuxRecord           = auxBacklog, auxRecord
	AuxLeader, AuxCleaned           = auxLeader, auxCleaned
)

var ErrSyncMoved = errSyncMoved

type task = func()

// Engine has the origins of one node.
type Engine struct {
	server    Server
	sys       *actor.System
	layout    *cache.Layout
	shared    *session.Shared
	logger    *slog.Logger
	ports     []origin.Origin
	clustered bool
	runID     string
	tokens    *[]actor.Token

	all    *cache.Space
	shards []*Shard
	owners []int

	origins      []*originActor
	loadWaits    atomic.Int64
	unsentBytes  atomic.Int64
	leastBacklog int64
	behind       bool
	loadBudget   loadBudget
	operator     operator
}

// operator has the state of the ORIGIN commands. It belongs to the node actor.
type operator struct {
	engine *Engine
	fill   *fill
}

func (n *Engine) Init(o Options) {
	n.server, n.sys, n.layout, n.shared, n.logger, n.ports = o.Server, o.System, o.Layout, o.Shared, o.Logger, o.Ports
	n.clustered, n.runID, n.tokens, n.operator.engine = o.Clustered, o.RunID, o.Tokens, n
}

func (n *Engine) AddShard(a *Shard, o ShardOptions) {
	*a = Shard{engine: n, port: o.Port, owner: o.Owner, space: o.Space, tracked: o.Tracked, watched: o.Watched}
	n.shards, n.owners = append(n.shards, a), append(n.owners, o.Owner)
}

func (n *Engine) Start(all *cache.Space, lines []config.Origin) { n.all = all; n.startOrigins(lines) }
func (n *Engine) Follow()                                       { n.followOrigins() }
func (n *Engine) Any() bool                                     { return n.origins != nil }
func (n *Engine) Crowded() bool                                 { return n.herd() }
func (n *Engine) AwaitLoads(b *cache.Batch, owners []int, done *actor.Join) bool {
	return n.awaitLoads(b, owners, done)
}
func (n *Engine) Facts(now time.Duration) []findings.Origin { return n.originFacts(now) }
func (n *Engine) WriteMetrics(b *strings.Builder)           { n.writeOrigins(b) }
func (n *Engine) Unsent() int                               { return n.unsentAtDump() }
func (n *Engine) LogLostWrites(writes string)               { n.logLostWrites(writes) }
func (n *Engine) Entire(k *cache.Key) bool                  { return n.origins != nil && n.loaderOf(k).Entire(k) }
func (n *Engine) Overlaps(c *cache.Call) bool {
	return slices.ContainsFunc(n.origins, func(o *originActor) bool { return c.PatternsOverlap(o.cfg.Pattern) })
}
func (n *Engine) Split(parent *Log, children []*Log) { n.splitBacklogs(parent, children) }
func (n *Engine) MarksFirm() bool                    { return n.marksFirm() }
func LoadCommand(key []byte, deadline cache.Millis, payload []byte, firm bool) [][]byte {
	args := loadCommand(key, deadline, []byte("dump"), payload)
	markFirm(args[3:], firm)
	return args
}
func ShortenSync(call *cache.Call, spent time.Duration) { shortenSync(call, spent) }

func (n *Engine) now() cache.Millis           { return n.server.Now() }
func (n *Engine) level() int                  { return n.server.Level() }
func (n *Engine) logOf(shard int) *Log        { return n.server.Log(shard) }
func (n *Engine) isClustered() bool           { return n.clustered }
func (n *Engine) Replicated() bool            { return n.server.Replicated() }
func (n *Engine) sharded() bool               { return n.clustered && !n.Replicated() }
func (n *Engine) journaled() bool             { return n.shared.Logged() }
func (n *Engine) hasLog() bool                { return n.clustered || n.shared.Logged() }
func (n *Engine) shardTokens() []actor.Token  { return (*n.tokens)[1:] }
func (n *Engine) journalOr(shard int) Mailbox { return n.logOf(shard).port }
func (n *Engine) tellShard(shard int, f func()) {
	n.certain(n.journalOr(shard).TellNext(f))
}
func (n *Engine) certain(taken bool) {
	if !taken && !n.sys.Stopped() {
		panic("origins: an actor does not take a task")
	}
}
func (n *Engine) inLog(shard int, key []byte) bool {
	return shard == Whole || n.layout.Shard(cache.Slot(key)) == shard
}
func (n *Engine) logPosition(shard int) int {
	if !n.clustered {
		return 0
	}
	return n.logOf(shard).position
}
func (n *Engine) keyCall(args [][]byte, now cache.Millis, client int64, marks cache.Marks) cache.Call {
	return cache.Call{Cmd: entry.Commands.Lookup(args[0]), Args: args, Keys: []cache.Key{n.layout.Key(args[1])}, Now: now, Client: client, Marks: marks}
}
func (n *Engine) wake(c *change) {
	keys := make([]cache.Key, len(c.values))
	for i := range keys {
		keys[i] = c.values[i].key
	}
	n.server.Wake(keys)
}

// Shard has the origins of one shard actor.
type Shard struct {
	loader  *loader
	engine  *Engine
	port    ShardPort
	owner   int
	space   *cache.Space
	tracked *tracking.Table
	watched *waiting.Table
}

func (a *Shard) Asked() bool { return a.loader != nil && a.loader.hasAsked() }
func (a *Shard) Sweep(now cache.Millis, logged bool) {
	if a.loader == nil {
		return
	}
	a.expireOverLimit(now)
	a.refresh(now)
	if logged {
		a.sendAgain(now)
		a.unloadPostponed(now)
		a.announceCleanups()
	}
}
func (a *Shard) ExpireChanges(now cache.Millis) { a.expireChanges(now) }
func (a *Shard) Spares(db int, key []byte, deadline cache.Millis) (end cache.Millis, ok bool) {
	if a.loader == nil || db != 0 {
		return 0, false
	}
	return a.keptUntil(key, deadline, a.engine.now())
}
func (a *Shard) Loaded(items *cache.Items, fromDump bool) {
	if a.cachesItems(items); fromDump {
		a.outdate(items)
	}
}
func (a *Shard) Changing(key []byte) bool { return a.loader != nil && a.loader.table.Changing(key) }
func (a *Shard) Read(key []byte) {
	if a.loader == nil {
		return
	}
	if _, missed := a.loader.table.Outcome(key); !missed {
		return
	}
	if u := a.loader.maintenanceOf(key); u != nil {
		u.readNil(key)
	}
}
func (a *Shard) AddLog(s *Log) {
	if a.loader != nil {
		a.loader.addLog(s)
	}
}

func (a *Shard) Elapsed() time.Duration { return a.engine.sys.Elapsed() }
func (a *Shard) Random() uint64         { return a.engine.sys.Uint64() }
func (a *Shard) announce()              { a.engine.server.Announce(a.engine.owners[a.owner : a.owner+1]) }
func (a *Shard) inTurn(f func()) {
	new(actor.Hold).StartAfter(a.engine.sys, 0, f, a.engine.shardTokens()[a.owner])
}
func (a *Shard) logNumbers() (numbers []int) {
	if !a.engine.clustered {
		return []int{Whole}
	}
	for _, s := range a.port.Logs() {
		numbers = append(numbers, s.Number)
	}
	return numbers
}
func (a *Shard) afterBatch(b *systemBatch, t task) {
	b.join.OnZero(func() { a.engine.certain(a.port.Tell(t)) })
}

// Log has the origins of one log.
type Log struct {
	*commit.Pipeline
	engine *Engine
	port   LogPort
	space  *cache.Space
	owners []int
	shard  *Shard // nil: the journal

	backlogs backlogs
	heldBack commit.Queue
	hook     *logHook
	fencings []*writerFencing
	position int
	drains   int
}

func (s *Log) Init(n *Engine, p *commit.Pipeline, port LogPort, space *cache.Space, owners []int, shard *Shard, place int) commit.State {
	s.engine, s.Pipeline, s.port, s.space, s.owners, s.shard, s.position = n, p, port, space, owners, shard, place
	s.backlogs.whole = p.Number == Whole
	return &s.backlogs
}
func (s *Log) LeadChanged(leads bool) { s.engine.leadOrigins(s, leads) }
func (s *Log) Deliver()               { s.engine.deliver(s) }
func (s *Log) Holds(r *commit.Request) bool {
	return s.hook != nil && s.engine.holdBack(s, r)
}
func (s *Log) Doubts(r *commit.Request) bool {
	return s.hook != nil && s.engine.mayReadStale(requestOf(r))
}
func (s *Log) CleansUp() bool           { return s.cleanup() != nil }
func (s *Log) SetTerm(term uint64)      { s.backlogs.cleanupState.term = term }
func (s *Log) Recorder() cache.Recorder { return s.backlogs.recorder() }
func (s *Log) Image() Image             { return s.backlogs.images() }
func (s *Log) Clear()                   { s.backlogs.clear() }
func (s *Log) Adopt(from *State)        { s.backlogs.adopt(&from.backlogs) }
func (s *Log) Release() {
	for s.heldBack.Len() > 0 {
		s.Add(s.heldBack.Pop())
	}
}
func (s *Log) RefusesPop(c *cache.Call) bool {
	return s.hook != nil && !s.engine.loaderOf(&c.Keys[0]).Entire(&c.Keys[0]) && s.hook.writesThrough(c, false)
}
func (s *Log) Owed() (n int) {
	for _, b := range s.backlogs.all {
		n += b.Len() + len(b.Refused())
	}
	return n
}

func (s *Log) after(pause time.Duration, t task) { s.port.After(pause, t) }
func (s *Log) ours() bool                        { return s.Leads() || s.Number == Whole }
func (s *Log) proceed() {
	if s.Number != Whole {
		s.Advance()
	}
}

// State is the state of origins in a snapshot that is being read, and Image that of one being written.
type State struct{ backlogs backlogs }
type Image []backlogImage

func (s *State) Restore(name string, value []byte) error { return s.backlogs.restore(name, value) }

var _ = rdb.AppendAux

func requestOf(r *commit.Request) Request { return r.Sender.(Sender).Request() }
func (r Request) blocks() bool {
	return !r.Batch.Whole && r.Batch.First != nil && r.Batch.First.Cmd.Blocks(r.Batch.First.Args)
}

type systemBatch struct {
	calls []cache.Call
	batch cache.Batch
	join  actor.Join
	judge commit.Judge
}

func newSystemBatch(_ int, calls ...cache.Call) *systemBatch {
	b := &systemBatch{calls: calls}
	for i := range calls {
		b.batch.Add(&calls[i])
	}
	b.join.Add(1)
	return b
}
func (b *systemBatch) ran() bool { return b.batch.First == nil && b.calls[0].Verdict == cache.Accepted }

// BacklogSum describes the writes that an origin does not have yet.
type BacklogSum struct {
	writes, bytes int64
	oldest        cache.Millis
}

func (s *BacklogSum) Add(o BacklogSum) {
	s.writes, s.bytes = s.writes+o.writes, s.bytes+o.bytes
	if o.oldest != 0 && (s.oldest == 0 || o.oldest < s.oldest) {
		s.oldest = o.oldest
	}
}

func (a *Shard) SumBacklogs() []BacklogSum {
	n := a.engine
	if !n.behind {
		return nil
	}
	sums := make([]BacklogSum, len(n.origins))
	for _, s := range n.server.Logs() {
		if s.owners[0] != a.owner || !s.ours() {
			continue
		}
		for _, b := range s.backlogs.all {
			for line, o := range n.origins {
				if b.pattern == o.cfg.Pattern {
					sums[line].Add(BacklogSum{int64(b.Len()), b.Bytes(), b.Oldest()})
				}
			}
		}
	}
	return sums
}

func (n *Engine) PublishBacklogs(sums []BacklogSum) {
	for line, o := range n.origins {
		if sum := sums[line]; o.cfg.Behind {
			age := int64(0)
			if sum.oldest != 0 {
				age = max(0, n.now()-sum.oldest)
			}
			o.unsent.Store(sum.writes)
			o.unsentBytes.Store(sum.bytes)
			o.age.Store(age)
		}
	}
}

type command struct {
	cache.Command
	run    func(a *operator, c Caller, call *cache.Call)
	shards bool
}

// Commands visits the subcommands of ORIGIN.
func Commands(visit func(row cache.Command, shards bool, run func(*Engine, Caller, *cache.Call))) {
	for i, c := range slices.Concat(originCommands, originKeyCommands, unsentCommands) {
		visit(c.Command, c.shards, func(n *Engine, from Caller, call *cache.Call) { c.run(&n.operator, from, call) })
		_ = i
	}
}

// The rest would come from packages for replies and metrics.

func laterOr(c Caller, prefix string, write func(*resp.Reply)) func(error) {
	reply := c.Later()
	return func(err error) { reply(errorOr(prefix, err, write)) }
}
func errorOr(prefix string, err error, write func(*resp.Reply)) func(*resp.Reply) {
	if err != nil {
		if strings.HasPrefix(err.Error(), "UNKNOWN ") {
			prefix = ""
		}
		return func(r *resp.Reply) { r.Error(prefix + err.Error()) }
	}
	return write
}
func appendList(r *resp.Reply, list []string) {
	r.Array(len(list))
	for _, s := range list {
		r.BulkString(s)
	}
}
func timeout(call *cache.Call, arg []byte) (_ time.Duration, ok bool) {
	millis, ok := cache.ParseInt(arg)
	switch {
	case !ok:
		call.Reply.Error("ERR timeout is not an integer or out of range")
		return 0, false
	case millis < 0:
		call.Reply.Error("ERR timeout is negative")
		return 0, false
	}
	return time.Duration(min(millis, longestPause.Milliseconds())) * time.Millisecond, true
}
func flag(on bool) int {
	if on {
		return 1
	}
	return 0
}
func shardName(shard int) string {
	if shard == Whole {
		return "256"
	}
	return strconv.Itoa(shard)
}
func mostShards(l *cache.Layout) int { return max(l.Shards, cache.ShardNumbers) }

type metric struct{ name, kind, help string }

const gauge, counter = "gauge", "counter"

func (m *metric) head(b *strings.Builder, space string) {
	fmt.Fprintf(b, "# HELP %s%s %s\n# TYPE %[1]s%[2]s %[4]s\n", space, m.name, m.help, m.kind)
}
func (m *metric) sample(b *strings.Builder, space, labels string, value float64) {
	b.WriteString(space + m.name + "{" + labels + "} " + strconv.FormatFloat(value, 'f', -1, 64) + "\n")
}

var escapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

func quoted(label string) string {
	return `"` + escapes.Replace(strings.ToValidUTF8(label, "\ufffd")) + `"`
}

var _, _ = errors.New, freshness.Late

func (n *Engine) allTokens() []actor.Token { return *n.tokens }

// originOf returns the origin of a key, or nil. Unlike configOf, it needs no shard actor.
func (n *Engine) originOf(key []byte) *originActor {
	for _, o := range n.presentOrigins() {
		if _, fits := origin.NewPattern(o.cfg.Pattern).Match(nil, key); fits {
			return o
		}
	}
	return nil
}

// startOrigins starts an actor for each origin. The shard actors exist, and no client does.
func (n *Engine) startOrigins(lines []config.Origin) {
	for i := range lines {
		a := &originActor{engine: n, id: i, cfg: &lines[i], port: n.ports[i], size: firstSize}
		a.fresh.invalidations.Store(new(freshness.Invalidations))
		a.fresh.unordered = freshness.UnorderedIn(a.cfg.Get, a.cfg.Rows > 0)
		loads := n.layout.Owners * (1 + origin.MostLoads(n.layout.Owners))
		a.ref = actor.Spawn[originMessage](n.sys, "origin", 2*(loads+mostShards(n.layout)), a)
		n.origins = append(n.origins, a)
		a.scheduleProbe()
	}
	n.startBacklogs(lines)
	for _, a := range n.shards {
		a.loader = &loader{shard: a, table: origin.NewTable(lines, n.layout.Owners), queues: newWriteQueues(a, lines), entire: slices.ContainsFunc(lines, func(l config.Origin) bool { return isEntire(&l) })}
		a.loader.following = newFollowState(lines)
		for _, o := range n.origins {
			a.loader.maintenance = append(a.loader.maintenance, newMaintenance(a, o))
			a.loader.firm = append(a.loader.firm, origin.NewFirm(n.layout.Owners))
		}
	}
	n.startHooks()
	n.all.SetOrigins(func(owner int) cache.Origins { return n.shards[owner].loader })
}

func (n *Engine) loaderOf(k *cache.Key) *loader {
	return n.shards[n.layout.Owner(int(k.Shard))].loader
}

// configOf returns the line of a key, or nil. The caller holds the owner of the key.
func (n *Engine) configOf(k *cache.Key) *config.Origin {
	line := n.loaderOf(k).table.Line(k.Bytes)
	if line < 0 {
		return nil
	}
	return n.origins[line].cfg
}

// On a standalone server, a write through may have keys of several shard actors. It is still one change in the outbox
// of one of them, so the origin stores it in one transaction. It waits until the keys of the others have no change in
// flight, and closes them until its own end. So the changes of a key are never in two outboxes at once.

// ownerOf returns the shard actor of a key.
func (n *Engine) ownerOf(key []byte) *Shard {
	k := n.layout.Key(key)
	return n.loaderOf(&k).shard
}

// presentOrigins returns the origins that were not removed.
func (n *Engine) presentOrigins() []*originActor {
	return slices.DeleteFunc(slices.Clone(n.origins), func(o *originActor) bool { return o.removed.Load() })
}

// eachLed calls f for each log that this node leads. The caller holds all shard actors.
func (n *Engine) eachLed(f func(*Log)) {
	for _, s := range n.server.Logs() {
		if s.ours() || s.port.AwaitsLead() {
			f(s)
		}
	}
}

// countBacklogs publishes how many writes each origin does not have yet. The caller holds all shard actors.
func (n *Engine) countBacklogs() {
	n.PublishBacklogs(n.server.Report())
}

// WritesThrough reports whether an origin has `write through`.
func (n *Engine) WritesThrough() bool {
	return slices.ContainsFunc(n.server.Settings(), func(line config.Origin) bool { return line.Through })
}
