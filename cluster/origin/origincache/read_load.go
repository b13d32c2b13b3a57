package origincache

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/commit/entry"
	"duva/cluster/origin"
	"duva/config"
	"duva/resp"
)

// loader loads the missing keys of one shard actor. The actor must not wait for a database, because that would stall
// all its other keys, and many clients that miss on the same key must not each cause a query. So a batch that needs a
// missing key stops, and its request stays open until the key's single shared load has finished:
//
//	shard actor  a batch misses a key          --wantedKey-->  originActor
//	                                                              | origin.Origin.Load
//	shard actor  stores the value, and         <--loadedKey--  originActor
//	             completes the requests that wait for the key: their clients continue the batches
//
// The shard actor sees every write to its keys, so it knows whether a key was written while it was being loaded. Such a
// load is outdated: its value is dropped, and the clients retry. Otherwise the old row would overwrite the new value.
// See origin.Table.
//
// A loader belongs to its shard actor. Because it implements cache.Origins, it also holds the actor's state for the
// other modes.
type loader struct {
	engine  *Engine
	shard   *Shard
	table   *origin.Table
	asked   [][]byte // keys that the current batch must wait for
	foreign bool     // the current batch needs a key that another node must load
	writes  writeCounts

	// Scratch space that loader.build reuses.
	batch cache.Batch
	call  cache.Call
	keys  [1]cache.Key

	onceDraft *cache.Draft // created on first use; see answerWrite

	overLimit []overLimit   // in order of expiration
	queues    *writeQueues  // nil if no origin has `write through`
	entire    bool          // at least one origin is a write-through Redis server; see isEntire
	pending   pendingWrites // only if the node has a log

	following followState

	firm        []*origin.Firm  // by origin; hard TTLs that are not marked in the cache itself
	maintenance []*maintenance  // by origin
	missed      [][]byte        // keys that a running ORIGIN REMOVE still has to load; see noteMissed
	postponed   map[string]bool // keys whose notices have been deferred; see postpone
	staleJobs   int             // makeStale calls whose commands are in flight in the log
}

// newLoader returns the loader for a shard actor. The origins' actors must already exist.
func newLoader(s *Shard, cfgs []config.Origin) *loader {
	e := s.engine
	ld := &loader{
		engine: e, shard: s, table: origin.NewTable(cfgs, e.layout.Owners),
		queues: newWriteQueues(s, cfgs), following: newFollowState(cfgs),
		entire: slices.ContainsFunc(cfgs, func(cfg config.Origin) bool { return isEntire(&cfg) }),
	}
	for _, o := range e.origins {
		ld.maintenance = append(ld.maintenance, newMaintenance(s, o))
		ld.firm = append(ld.firm, origin.NewFirm(e.layout.Owners))
	}
	return ld
}

// loadedKey carries a load to the originActor, and its result back to the shard actor that requested it.
type loadedKey struct {
	load  origin.Load
	owner int
	found origin.Found
	err   error

	asked time.Duration // when the originActor received it
	size  int64         // bytes charged to the loadBudget

	background *backgroundLoad // nil unless maintenance.begin started the load
	split      int             // which way of splitting the key is being tried; see triesNextSplit
}

// Missing implements cache.Origins.
func (ld *loader) Missing(k *cache.Key, now cache.Millis) (next cache.Absence, errMsg string) {
	switch {
	case !ld.shard.leads(k):
		ld.foreign = ld.foreign || ld.table.Line(k.Bytes) >= 0
		if ld.foreign {
			return cache.Awaited, ""
		}
		return cache.Unknown, ""
	// Wait for the log entry in flight that writes the key. That may be a flush, which names no keys.
	case ld.pending.has(k) && ld.table.Line(k.Bytes) >= 0: // an entry without keys counts as a write of each key
		ld.asked = append(ld.asked, k.Bytes)
		return cache.Awaited, ""
	}
	state, load, errMsg := ld.table.Ask(k.Bytes, now)
	switch state {
	case origin.Absent:
		ld.shard.watched.Absent(0, k)
		return cache.Unknown, ""
	case origin.Failed:
		return cache.Failed, errMsg
	case origin.Begins:
		ld.begin(load)
	case origin.Loading:
		ld.engine.origins[load.Line].joined.Add(1)
	}
	ld.asked = append(ld.asked, k.Bytes)
	return cache.Awaited, ""
}

// begin starts a load. If the key has an unsent write, the load returns that write without querying the origin.
func (ld *loader) begin(load origin.Load) { ld.pass(&loadedKey{load: load, owner: ld.shard.owner}) }

// pass is like begin, but takes a prepared loadedKey.
func (ld *loader) pass(m *loadedKey) {
	o := ld.engine.origins[m.load.Line]
	if ld.engine.loadUnsent(m) {
		o.answer(m)
		return
	}
	o.load(m)
}

// Written implements cache.Origins.
func (ld *loader) Written(k *cache.Key) { release(ld.table.Written(k.Bytes)) }

// Emptied implements cache.Origins.
func (ld *loader) Emptied() {
	for _, o := range ld.engine.origins {
		o.gaps.Add(1)
	}
	release(ld.table.Emptied())
}

// loaded handles the end of a load.
func (s *Shard) loaded(m *loadedKey) {
	if s.triesNextSplit(m) {
		return
	}
	now := s.timeIn(int(s.space.Layout().Key(m.load.Key.Name).Shard))
	u := &update{loadedKey: m, client: LoadingClient}
	if s.loader.table.Current(&m.load) {
		s.decide(u, now)
	}
	if u.args != nil {
		if s.engine.hasLog() {
			s.propose(u, now)
			return
		}
		u.errMsg = s.store(now, u.client, u.args)
	}
	s.loadEnded(u, now)
	if u.args != nil && u.overLimitUntil == 0 {
		s.port.Settle()
	}
}

// loadEnded completes a load, whether or not its value was stored.
func (s *Shard) loadEnded(u *update, now cache.Millis) {
	table, exists := s.loader.table, u.cacheable()
	current, waiting := table.End(&u.load, &u.found, u.err, now)
	if u.err == nil && u.found.Once {
		waiting = s.loader.lendOnce(u, current, waiting)
	} else {
		lend(u, waiting)
	}
	if u.unfit {
		failSoon(waiting)
	}
	switch {
	case !current, exists && u.args == nil:
	case u.errMsg != "":
		table.Refuse(&u.load, u.errMsg, now)
	case exists && !u.found.Final(s.engine.origins[u.load.Line].cfg):
		table.Keep(&u.load, now, u.deadline)
	}
	if current && exists && u.args != nil && u.errMsg == "" {
		k := s.space.Layout().Key(u.load.Key.Name)
		s.loader.noteCached(u.load.Line, &k, u.deadline, (u.found.Firm || u.overLimitUntil != 0) && !s.space.IsFirm(&k))
	}
	if u.overLimitUntil != 0 {
		s.engine.origins[u.load.Line].gaps.Add(1)
	}
	s.releaseBudget(u.loadedKey, u.overLimitUntil)
	s.loader.maintenance[u.load.Line].loadEnded(u, current)
	s.port.Announce() // send tracking invalidations before releasing the waiting clients
	release(waiting)
}

// decide fills in u with the change to the cache that its load calls for.
func (s *Shard) decide(u *update, now cache.Millis) {
	_, ahead := u.load.Ahead()
	switch k := s.space.Layout().Key(u.load.Key.Name); {
	// The log accepts no writes during a pause, so leave the cache unchanged.
	case s.engine.hasLog() && s.engine.server.Paused():
	case origin.IsOutage(u.err) && ahead:
		s.keepStale(u, now)
	case origin.IsOutage(u.err):
		s.serveStale(u, now)
	case u.cacheable():
		s.keep(u, now)
	case u.err == nil && (ahead || u.background != nil || s.space.HasStale(&k, now)): // drop the old value
		u.args = unloadCommand(u.load.Key.Name)
	}
}

// keep fills in u to cache a loaded value. If there is no memory for the value, or CLIENT PAUSE forbids writes, it is
// kept only briefly so that the waiting clients can read it: for as long as a miss would be cached, but no longer than
// overLimitTime.
func (s *Shard) keep(u *update, now cache.Millis) {
	cfg, k := s.engine.origins[u.load.Line].cfg, s.space.Layout().Key(u.load.Key.Name)
	u.deadline = u.found.Deadline(cfg, now, s.engine.sys.Uint64())
	room := !s.engine.server.Paused()
	before, ahead := u.load.Ahead()
	given, exists := s.space.Deadline(&k, now)
	if ahead && exists && !room {
		return
	}
	value := s.newValue(&k, &u.found, now)
	firm := u.found.Firm
	if value == nil && (firm != s.space.IsFirm(&k) || recordsDeadlines(cfg)) {
		value, u.client = foundValue(&u.found), SilentClient
	} else if value != nil {
		b := s.loader.build(now, loadCommand(k.Bytes, 0, value...))
		room = s.port.HasRoom(b.Last) && room
	}
	switch {
	case !room:
		u.overLimitUntil = now + min(cfg.Absent.Milliseconds(), overLimitTime)
		u.deadline = u.overLimitUntil
	case ahead && exists && given != before: // a client changed the deadline during the load
		u.deadline = given
	}
	switch {
	case value != nil:
		markFirm(value, firm)
		u.args = loadCommand(k.Bytes, u.deadline, value...)
		// Commands may modify a long cached value in place, so readers that borrow it (see cache.Loan) need a copy.
		if len(u.found.Value) >= resp.OwnedBytes {
			u.found.Value = slices.Clone(u.found.Value)
		}
	case u.deadline != 0:
		u.extend(k.Bytes)
	}
}

// cacheable reports whether the load has found a value that may be cached.
func (u *update) cacheable() bool { return u.err == nil && u.found.Exists && !u.found.Once }

// extend makes u only set the deadline, for a key that already has the right value.
func (u *update) extend(key []byte) {
	u.client = SilentClient
	u.args = [][]byte{[]byte("pexpireat"), key, strconv.AppendInt(nil, u.deadline, 10)}
}

// loadCommand returns the command that stores a loaded value. See cache.Load.
func loadCommand(key []byte, deadline cache.Millis, value ...[]byte) [][]byte {
	return append([][]byte{[]byte(cache.Load.Name), key, strconv.AppendInt(nil, deadline, 10)}, value...)
}

// LoadCommand returns the log command that stores a value as if it had been loaded from its origin, so the value is not
// written to the origin. payload is in DUMP format. A firm deadline applies even while the origin is down.
func LoadCommand(key []byte, deadline cache.Millis, payload []byte, firm bool) [][]byte {
	args := loadCommand(key, deadline, []byte("dump"), payload)
	markFirm(args[3:], firm)
	return args
}

// newValue returns a loaded key's type and value as arguments for cache.Load, or nil if the key already holds that
// string.
func (s *Shard) newValue(k *cache.Key, found *origin.Found, now cache.Millis) [][]byte {
	value := foundValue(found)
	if string(value[0]) == "string" && s.space.Holds(k, value[1], now) {
		return nil
	}
	return value
}

// foundValue returns a loaded key's type and value as arguments for cache.Load.
func foundValue(found *origin.Found) [][]byte {
	if found.Dump == nil {
		return valueOf(found.Value, found.Fields)
	}
	if text, ok := cache.ParseString(found.Dump); ok {
		return valueOf(text, nil)
	}
	return [][]byte{[]byte("dump"), found.Dump}
}

// store runs a command that changes a key on behalf of its origin, and returns the command's error, or "". The command
// does not count as a client write.
func (s *Shard) store(now cache.Millis, client int64, args [][]byte) (errMsg string) {
	ld := s.loader
	b := ld.build(now, args)
	b.Refuse(cache.Accepted)
	b.First.Client = client
	s.space.Run(b)
	if b.Reply.Failed(ld.call.From, ld.call.To) {
		errMsg, _ = cutError(b.Reply.AppendTo(nil))
	}
	ld.call = cache.Call{}
	return errMsg
}

// cutError splits the first reply off b. It returns that reply's error message, or "" if it is not an error.
func cutError(b []byte) (errMsg string, rest []byte) {
	reply, n, _ := resp.Decode(b)
	return strings.TrimPrefix(reply.Err(), "ERR "), b[n:]
}

// build makes a batch of one command for one key.
func (ld *loader) build(now cache.Millis, args [][]byte) *cache.Batch {
	ld.keys[0] = ld.shard.space.Layout().Key(args[1])
	ld.call = cache.Call{
		Cmd: entry.Commands.Lookup(args[0]), Args: args, Keys: ld.keys[:],
		Now: now, Marks: cache.Loaded | cache.Unheard,
	}
	ld.batch.Reset()
	ld.batch.Add(&ld.call)
	return &ld.batch
}

// refresh reloads the keys that are in use and about to expire, and runs each origin's maintenance.
func (s *Shard) refresh(now cache.Millis) {
	loads := s.loader.table.Refresh(now, func(key []byte, deadline, since int64) bool {
		k := s.space.Layout().Key(key)
		return s.leads(&k) && !s.loader.pending.has(&k) && s.space.InUse(&k, deadline, since, now) &&
			s.engine.backlogOf(key).Newest(key) == nil
	})
	for _, load := range loads {
		s.engine.origins[load.Line].load(&loadedKey{load: load, owner: s.owner})
	}
	for _, m := range s.loader.maintenance {
		m.run(now)
	}
}

// keepStale fills in u to extend the deadline of a value whose refresh failed because its origin is down. It does
// nothing if the deadline has changed since the refresh began, is a hard TTL, or has reached the stale option's limit.
func (s *Shard) keepStale(u *update, now cache.Millis) {
	o, k := s.engine.origins[u.load.Line], s.space.Layout().Key(u.load.Key.Name)
	before, _ := u.load.Ahead()
	if !s.space.InUse(&k, before, 0, now) || s.loader.isFirm(u.load.Line, &k, before) {
		return
	}
	if deadline, ok := s.loader.table.Extend(&u.load, now, o.cfg.Stale); ok {
		o.stale.Add(1)
		u.deadline = deadline
		u.extend(k.Bytes)
		if recordsDeadlines(o.cfg) {
			payload, _, _ := s.space.Hidden(&k, before)
			u.args = loadCommand(k.Bytes, deadline, []byte("dump"), payload)
		}
	}
}

// triesNextSplit retries a load that found no row, using the next way of splitting the key into wildcard values, and
// reports whether it did. A row that is found only this way is refused, because writes to the key would miss it.
func (s *Shard) triesNextSplit(m *loadedKey) bool {
	o := s.engine.origins[m.load.Line]
	if m.err != nil || o.cfg.Table == "" || strings.Count(o.cfg.Pattern, "*") < 2 {
		return false
	}
	if m.found.Exists {
		if m.split > 0 {
			m.found, m.err = origin.Found{}, origin.Refused{Reason: fmt.Sprintf(
				"the row %.100q has no key, because a column contains the text that follows its star in %s; "+
					"separate the stars by a text that no column contains, such as |",
				m.load.Key.Stars, o.cfg.Pattern)}
		}
		return false
	}
	splits, next := origin.KeySplits(o.cfg.Pattern, m.load.Key.Name), *m
	next.split++
	if next.split >= len(splits) {
		return false
	}
	next.load.Key.Stars = splits[next.split]
	o.load(&next)
	return true
}

// unloadCommand returns the command that deletes a key from the cache but not from its origin.
func unloadCommand(key []byte) [][]byte { return [][]byte{[]byte(cache.Unload.Name), key} }

// valueOf returns the type and value as arguments for cache.Load: a hash if there are fields, and a string otherwise.
func valueOf(text []byte, fields [][]byte) [][]byte {
	if fields != nil {
		return append([][]byte{[]byte("hash")}, fields...)
	}
	return [][]byte{[]byte("string"), text}
}
