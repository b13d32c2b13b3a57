package origins

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/origins/freshness"
	"duva/cluster/origin"
	"duva/resp"
)

// Some keys live in a database or service behind the cache, their origin. No shard actor waits for it. A batch that needs
// a missing key stops, and its request stays open:
//
//	shardActor   a batch misses a key          --wantedKey-->  originActor, one for each line of the settings
//	                                                              | origin.Origin.Load
//	shardActor   stores the value, and         <--loadedKey--  originActor
//	             completes the requests that wait for the key: their clients continue the batches
//
// The shard actor sees all writes of its keys, so it knows whether a value was written while it was being loaded. Such a
// load is outdated: its value is dropped, and the clients ask again. See origin.Table.

// loader has the loads of one shard actor's keys, and belongs to this actor. It implements cache.Origins.
type loader struct {
	shard   *Shard
	table   *origin.Table
	asked   [][]byte // keys that are being loaded and that the batch of this turn needs
	foreign bool     // the batch of this turn needs a key that another node has to load
	writes  writeCounts

	batch cache.Batch
	call  cache.Call
	keys  [1]cache.Key

	overLimit []overLimit   // in the order in which they leave the transit
	queues    *writeQueues  // nil: no origin accepts writes
	entire    bool          // there is a line for which isEntire is true
	pending   pendingWrites // only if the node has a log

	following followState

	firm        []*origin.Firm  // by line
	maintenance []*maintenance  // by line
	missed      [][]byte        // keys that have left the cache during an ORIGIN REMOVE: see miss
	postponed   map[string]bool // keys with notices that have to be handled again: see postpone
	staleJobs   int             // number of calls of makeStale whose commands are on their way through the log
}

// loadedKey is the result of a load for the shard actor that has asked for it.
type loadedKey struct {
	load  origin.Load
	owner int
	found origin.Found
	err   error

	asked time.Duration // when the originActor received it
	size  int64         // of its value: see transit

	background *backgroundLoad // nil: no upkeep has begun the load
	split      int             // see triesNextSplit
}

// Missing implements cache.Origins.
func (l *loader) Missing(k *cache.Key, now cache.Millis) (next cache.Absence, fault string) {
	switch {
	case !l.shard.leads(k):
		l.foreign = l.foreign || l.table.Line(k.Bytes) >= 0
		if l.foreign {
			return cache.Awaited, ""
		}
		return cache.Unknown, ""
	case l.pending.has(k):
		l.asked = append(l.asked, k.Bytes)
		return cache.Awaited, ""
	}
	state, load, fault := l.table.Ask(k.Bytes, now)
	switch state {
	case origin.Absent:
		l.shard.watched.Absent(0, k)
		return cache.Unknown, ""
	case origin.Failed:
		return cache.Failed, fault
	case origin.Begins:
		l.begin(load)
	case origin.Loading:
		l.shard.engine.origins[load.Line].joined.Add(1)
	}
	l.asked = append(l.asked, k.Bytes)
	return cache.Awaited, ""
}

// begin passes a load to the origin. If the origin does not have the newest value of the key yet, this value is the result.
func (l *loader) begin(load origin.Load) { l.pass(&loadedKey{load: load, owner: l.shard.owner}) }

func (l *loader) pass(m *loadedKey) {
	o := l.shard.engine.origins[m.load.Line]
	if l.shard.engine.loadUnsent(m) {
		o.answer(m)
		return
	}
	o.load(m)
}

// Written implements cache.Origins.
func (l *loader) Written(k *cache.Key) { release(l.table.Written(k.Bytes)) }

// Emptied implements cache.Origins.
func (l *loader) Emptied() {
	for _, o := range l.shard.engine.origins {
		o.gaps.Add(1)
	}
	release(l.table.Emptied())
}

// loaded handles the end of a load.
func (a *Shard) loaded(m *loadedKey) {
	if a.triesNextSplit(m) {
		return
	}
	now := a.timeIn(int(a.space.Layout().Key(m.load.Key.Name).Shard))
	e := &update{loadedKey: m, client: loadingClient}
	if a.loader.table.Current(&m.load) {
		a.decide(e, now)
	}
	if e.args != nil {
		if a.engine.hasLog() {
			a.propose(e, now)
			return
		}
		e.fault = a.store(now, e.client, e.args)
	}
	a.loadEnded(e, now)
	if e.args != nil && e.overLimitUntil == 0 {
		a.port.Settle()
	}
}

// loadEnded completes a load after its value was stored, or was not.
func (a *Shard) loadEnded(e *update, now cache.Millis) {
	table, exists := a.loader.table, e.err == nil && e.found.Exists
	current, waiting := table.End(&e.load, &e.found, e.err, now)
	lend(e, waiting)
	if e.unfit {
		failSoon(waiting)
	}
	switch {
	case !current, exists && e.args == nil:
	case e.fault != "":
		table.Refuse(&e.load, e.fault, now)
	case exists && !e.found.Final(a.engine.origins[e.load.Line].cfg):
		table.Keep(&e.load, now, e.deadline)
	}
	if current && exists && e.args != nil && e.fault == "" {
		k := a.space.Layout().Key(e.load.Key.Name)
		a.loader.noteCached(e.load.Line, &k, e.deadline, (e.firm() || e.overLimitUntil != 0) && !a.space.IsFirm(&k))
	}
	if e.overLimitUntil != 0 {
		a.engine.origins[e.load.Line].gaps.Add(1)
	}
	a.releaseBudget(e.loadedKey, e.overLimitUntil)
	a.loader.maintenance[e.load.Line].loadEnded(e, current)
	a.announce() // clients with copies of an older value receive their invalidations first
	release(waiting)
}

// decide sets the effect of a load on the cache.
func (a *Shard) decide(e *update, now cache.Millis) {
	_, ahead := e.load.Ahead()
	switch k := a.space.Layout().Key(e.load.Key.Name); {
	case a.engine.hasLog() && a.engine.server.Paused(): // a log accepts no changes then
	case origin.IsOutage(e.err) && ahead:
		a.keepStale(e, now)
	case origin.IsOutage(e.err):
		a.serveStale(e, now)
	case e.err == nil && e.found.Exists:
		a.keep(e, now)
	case e.err == nil && (ahead || e.background != nil || a.space.HasStale(&k, now)): // the row was deleted
		e.args = unloadCommand(e.load.Key.Name)
	}
}

// keep makes the cache store a loaded value. If there is no memory for it, or CLIENT PAUSE forbids changes, the value stays only
// for as long as the cache remembers a missing key, but at most for overLimitTime, so that the clients which wait for it can read it.
func (a *Shard) keep(e *update, now cache.Millis) {
	line, k := a.engine.origins[e.load.Line].cfg, a.space.Layout().Key(e.load.Key.Name)
	e.deadline = e.found.Deadline(line, now, a.engine.sys.Uint64())
	room := !a.engine.server.Paused()
	before, ahead := e.load.Ahead()
	given, exists := a.space.Deadline(&k, now)
	if ahead && exists && !room {
		return
	}
	value := a.newValue(&k, &e.found, now)
	firm := e.firm() && a.engine.marksFirm()
	if value == nil && (firm != a.space.IsFirm(&k) || recordsDeadlines(line)) {
		value, e.client = foundValue(&e.found), silentClient
	} else if value != nil {
		b := a.loader.build(now, loadCommand(k.Bytes, 0, value...))
		room = a.port.HasRoom(b.Last) && room
	}
	switch {
	case !room:
		e.overLimitUntil = now + min(line.Absent.Milliseconds(), overLimitTime)
		e.deadline = e.overLimitUntil
	case ahead && exists && given != before: // a client has changed it during the load
		e.deadline = given
	}
	switch {
	case value != nil:
		markFirm(value, firm)
		e.args = loadCommand(k.Bytes, e.deadline, value...)
		if len(e.found.Value) >= resp.OwnedBytes { // commands may change it in the cache while a reader has it on loan
			e.found.Value = slices.Clone(e.found.Value)
		}
	case e.deadline != 0:
		e.extend(k.Bytes)
	}
}

// firm reports whether the origin forbids the use of a loaded value after its deadline.
func (e *update) firm() bool { return e.found.Firm || e.found.TTL < 0 }

// extend gives a key that has its value already the deadline of the effect.
func (e *update) extend(key []byte) {
	e.client = silentClient
	e.args = [][]byte{[]byte("pexpireat"), key, strconv.AppendInt(nil, e.deadline, 10)}
}

// loadCommand returns the command by which the cache stores a value: see cache.Load.
func loadCommand(key []byte, deadline cache.Millis, value ...[]byte) [][]byte {
	return append([][]byte{[]byte(cache.Load.Name), key, strconv.AppendInt(nil, deadline, 10)}, value...)
}

// newValue returns the type and value of a loaded key for cache.Load, or nil if the key has this value.
func (a *Shard) newValue(k *cache.Key, found *origin.Found, now cache.Millis) [][]byte {
	value := foundValue(found)
	if string(value[0]) == "string" && a.space.Holds(k, value[1], now) {
		return nil
	}
	return value
}

// foundValue returns the type and value of a loaded key for cache.Load.
func foundValue(found *origin.Found) [][]byte {
	if found.Dump == nil {
		return valueOf(found.Value, found.Fields)
	}
	if text, ok := cache.ParseString(found.Dump); ok {
		return valueOf(text, nil)
	}
	return [][]byte{[]byte("dump"), found.Dump}
}

// store runs a command that changes a key because of its origin. It does not count as a write of a client. fault is its error.
func (a *Shard) store(now cache.Millis, client int64, args [][]byte) (fault string) {
	l := a.loader
	b := l.build(now, args)
	b.Refuse(cache.Accepted)
	b.First.Client = client
	a.space.Run(b)
	if b.Reply.Failed(l.call.From, l.call.To) {
		fault, _ = cutFault(b.Reply.AppendTo(nil))
	}
	l.call = cache.Call{}
	return fault
}

// cutFault returns the error that the first reply in b is, or "", and the other replies.
func cutFault(b []byte) (fault string, rest []byte) {
	reply, n, _ := resp.Decode(b)
	return strings.TrimPrefix(reply.Err(), "ERR "), b[n:]
}

// build makes a batch of one command for one key.
func (l *loader) build(now cache.Millis, args [][]byte) *cache.Batch {
	l.keys[0] = l.shard.space.Layout().Key(args[1])
	l.call = cache.Call{Cmd: entry.Commands.Lookup(args[0]), Args: args, Keys: l.keys[:], Now: now, Marks: cache.Loaded | cache.Unheard}
	l.batch.Reset()
	l.batch.Add(&l.call)
	return &l.batch
}

// refresh loads keys again whose values expire soon, if clients use them, and does the upkeep of all lines.
func (a *Shard) refresh(now cache.Millis) {
	loads := a.loader.table.Refresh(now, func(key []byte, deadline, since int64) bool {
		k := a.space.Layout().Key(key)
		return a.leads(&k) && !a.loader.pending.has(&k) && a.space.InUse(&k, deadline, since, now) && a.engine.backlogOf(key).Newest(key) == nil
	})
	for _, load := range loads {
		a.engine.origins[load.Line].load(&loadedKey{load: load, owner: a.owner})
	}
	for _, u := range a.loader.maintenance {
		u.run(now)
	}
}

// keepStale extends the deadline of a value whose origin is down, unless the deadline has changed since the refresh began.
func (a *Shard) keepStale(e *update, now cache.Millis) {
	line, k := a.engine.origins[e.load.Line], a.space.Layout().Key(e.load.Key.Name)
	before, _ := e.load.Ahead()
	if !a.space.InUse(&k, before, 0, now) || a.loader.isFirm(e.load.Line, &k, before) {
		return
	}
	if deadline, ok := a.loader.table.Extend(&e.load, now, line.cfg.Stale); ok {
		line.stale.Add(1)
		e.deadline = deadline
		e.extend(k.Bytes)
		if recordsDeadlines(line.cfg) {
			payload, _, _ := a.space.Hidden(&k, before)
			e.args = loadCommand(k.Bytes, deadline, []byte("dump"), payload)
		}
	}
}

// triesNextSplit repeats a load that has found no row with the next split of its key, and reports whether there is one.
// A row that only such a split finds is refused, because writes of the key would miss it.
func (a *Shard) triesNextSplit(m *loadedKey) bool {
	o := a.engine.origins[m.load.Line]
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
	splits, next := freshness.Splits(o.cfg.Pattern, m.load.Key.Name), *m
	next.split++
	if next.split >= len(splits) {
		return false
	}
	next.load.Key.Stars = splits[next.split]
	o.load(&next)
	return true
}

// unloadCommand returns the command by which the cache forgets a key.
func unloadCommand(key []byte) [][]byte { return [][]byte{[]byte(cache.Unload.Name), key} }

// valueOf returns the type and the value for cache.Load: a hash if there are fields, and else a string.
func valueOf(text []byte, fields [][]byte) [][]byte {
	if fields != nil {
		return append([][]byte{[]byte("hash")}, fields...)
	}
	return [][]byte{[]byte("string"), text}
}
