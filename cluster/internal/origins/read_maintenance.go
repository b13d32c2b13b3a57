package origins

import (
	"bytes"
	"errors"

	"duva/cache"
	"duva/cluster/internal/origins/freshness"
	"duva/cluster/origin"
	"duva/cluster/session"
	"duva/config"
)

// maintenance has the keys of one line and one shard actor that need attention although no client asks for them. Each sweep
// of the actor attends to those that are due.
type maintenance struct {
	shard  *Shard
	origin *originActor

	// aging has the values that carry the deadline of their row, because TTL and EXPIRE need it, but must leave after
	// the ttl of the line. If it is full, or lacks the loads of an earlier leader or process, a scan finds the others.
	aging   freshness.DueQueue
	scanAt  cache.Millis // 0: no scan is necessary
	hasFirm bool         // the cache has had such a value
	found   [][]byte     // the keys of the last scan that have not left yet

	// extended has the values that are served because their load has failed. They are loaded again when the origin
	// works. If it is full, further ones stay until their next refresh.
	extended freshness.DueQueue

	// wanted has the missing keys that a search index needs. If it is full, the log has a warning.
	wanted freshness.DueQueue
	warned cache.Millis

	// restored has the stale copies from a dump, whose indexes are defined after its keys. It is larger than wanted,
	// which so gives the warning if it is full.
	restored freshness.DueQueue

	// absent has the missing keys for which clients may cache nil. If it is full, they are invalidated at once.
	absent freshness.DueQueue

	// edited has the copies that clients have changed. If it has been full, verify skips all that look so.
	edited     freshness.DueQueue
	lacksEdits bool

	loads   int          // in flight for extended and wanted
	resumes cache.Millis // the last of them has failed, and a single one begins then; 0: it has not
	answers int64        // the loads of the line that had succeeded at the last failure
}

const (
	dueQueueBytes   = 64 << 20 // of one agenda, for all shard actors together
	backgroundLoads = 512      // in flight for one line on a node; further keys wait
	agedPerSweep    = 4096     // further keys wait for the next sweep
	mostFailures    = 5        // of a wanted key while others are loaded; then only a client loads it

	retryDelay   = 500    // milliseconds; by then a check has shown whether the origin is down
	warningPause = 60_000 // milliseconds
)

func newMaintenance(a *Shard, o *originActor) *maintenance {
	u, limit := &maintenance{shard: a, origin: o}, dueQueueBytes/a.engine.layout.Owners
	u.aging.Limit, u.extended.Limit, u.wanted.Limit, u.absent.Limit = limit, limit, limit, limit
	u.restored.Limit, u.edited.Limit = limit+limit/8, limit
	u.hasFirm = o.cfg.Behind && o.cfg.Counts() && o.cfg.TTL > 0 // replicas do not note such writes
	return u
}

// run does the work that is due.
func (u *maintenance) run(now cache.Millis) {
	if u.origin.removed.Load() || u.shard.engine.shared.Refuses(session.Loading) {
		return
	}
	for next, due := u.absent.Next(now); due; next, due = u.absent.Next(now) {
		u.shard.invalidateNil([]byte(next.Key))
	}
	for next, due := u.restored.Next(now); due; next, due = u.restored.Next(now) {
		u.shard.port.AdoptIndexes()
		u.unindexed([]byte(next.Key))
	}
	if u.origin.staleUntil() <= now {
		u.dropAged(now)
	}
	u.reload(now)
}

// exceedsTTL reports whether a firm deadline is later than the ttl of a database's line allows. Other origins state how
// long a cache may keep a value, which overrides the ttl.
func (u *maintenance) exceedsTTL(deadline, now cache.Millis) bool {
	line := u.origin.cfg
	return line.TTL > 0 && deadline > now+line.TTL.Milliseconds() && line.Counts()
}

// gotRow notes that the cache receives a row that has just been read.
func (u *maintenance) gotRow(key []byte, row *origin.Found) {
	now := u.shard.engine.now()
	if !row.Firm || !u.exceedsTTL(now+row.TTL.Milliseconds(), now) {
		u.aging.Remove(string(key))
		return
	}
	u.age(key, now)
}

// wroteDeadline notes that the origin has stored a client's write with a deadline. A partial one, such as EXPIRE, does
// not make the other columns any younger.
func (u *maintenance) wroteDeadline(key []byte, deadline cache.Millis, partial bool) {
	switch line, now := u.origin.cfg, u.shard.engine.now(); {
	case line.TTL == 0 || !line.Counts() || partial && u.aging.Has(key):
	case partial || u.exceedsTTL(deadline, now):
		u.age(key, now)
	default:
		u.aging.Remove(string(key))
	}
}

// age makes a value leave the cache after the ttl of the line.
func (u *maintenance) age(key []byte, now cache.Millis) {
	u.hasFirm = true
	if !u.aging.Add(freshness.DueKey{Key: string(key), Due: now + u.origin.cfg.TTL.Milliseconds()}) {
		u.planScan()
	}
}

// noteFirm notes that a log or a snapshot has a value with a firm deadline.
func (u *maintenance) noteFirm(deadline cache.Millis) {
	u.hasFirm = u.hasFirm || u.exceedsTTL(deadline, u.shard.engine.now())
}

// planScan notes that aging may be incomplete.
func (u *maintenance) planScan() {
	if u.hasFirm && u.scanAt == 0 {
		u.scanAt = u.origin.usualDeadline()
	}
}

// dropAged deletes the values whose ttl has passed before their deadline.
func (u *maintenance) dropAged(now cache.Millis) {
	a := u.shard
	if u.scanAt != 0 && u.scanAt <= now && len(u.found) == 0 {
		u.scanAt = 0
		a.space.MakeStale(now, func(key []byte, _ cache.Millis) (cache.Millis, bool) {
			if a.loader.table.Line(key) == u.origin.id && u.isAged(key) {
				u.found = append(u.found, bytes.Clone(key))
			}
			return 0, false
		})
	}
	for range agedPerSweep {
		next, due := u.aging.Next(now)
		key := []byte(next.Key)
		switch {
		case due:
		case len(u.found) > 0:
			key, u.found = u.found[0], u.found[1:]
		default:
			u.found = nil
			return
		}
		if u.isAged(key) {
			a.unload(key, now, func() {})
		}
	}
}

// isAged reports whether a key has the value and the deadline of a row that this leader has not read within the ttl.
func (u *maintenance) isAged(key []byte) bool {
	a := u.shard
	if u.aging.Has(key) || !a.leadsSoon(key) {
		return false
	}
	k := a.engine.layout.Key(key)
	deadline, _ := a.space.Deadline(&k, a.engine.now())
	return deadline > 0 && a.loader.isFirm(u.origin.id, &k, deadline) &&
		(a.space.IsLoaded(&k) || u.origin.cfg.Behind)
}

// unindexed notes that a key leaves the cache because its row may have changed. No search loads a key, so it is loaded
// again if an index covers it.
func (u *maintenance) unindexed(key []byte) {
	if u.shard.space.Indexes(key) && u.indexable() {
		u.want(key)
	}
}

// restore is unindexed for a key of the dump that is being loaded.
func (u *maintenance) restore(key []byte) {
	if u.indexable() {
		u.restored.Add(freshness.DueKey{Key: string(key)})
	}
}

// indexable reports whether the line may have values of a type that indexes read.
func (u *maintenance) indexable() bool {
	return u.origin.cfg.As == "hash" || u.origin.cfg.Types() == config.AllTypes
}

// changed notes that the origin may have a value for a key that the cache does not get.
func (u *maintenance) changed(key []byte) {
	a, k := u.shard, u.shard.engine.layout.Key(key)
	a.invalidateNil(key)
	a.port.AdoptIndexes()
	if u.origin.cfg.TTL == 0 || a.space.Exists(0, &k, a.engine.now()) { // without a ttl, an index expects new rows too
		u.unindexed(key)
	}
}

// want makes a sweep load a key, if it is missing then.
func (u *maintenance) want(key []byte) {
	n := u.shard.engine
	u.origin.indexed.Store(true)
	if u.wanted.Has(key) || u.wanted.Add(freshness.DueKey{Key: string(key), Due: n.now() + 1}) {
		return
	}
	if n.now() >= u.warned+warningPause {
		u.warned = n.now()
		n.logger.Warn("too many keys wait to be loaded again, so searches may lack some; send ORIGIN FILL",
			"pattern", u.origin.cfg.Pattern)
	}
}

// reload begins loads for extended and wanted, unless the origin is down.
func (u *maintenance) reload(now cache.Millis) {
	if u.origin.failingSince.Load() != 0 || u.shard.engine.server.Paused() || now < u.resumes {
		return
	}
	most := 1
	if u.resumes == 0 {
		most += backgroundLoads / u.shard.engine.layout.Owners
	}
	for _, agenda := range [...]*freshness.DueQueue{&u.extended, &u.wanted} {
		for u.loads < most {
			next, due := agenda.Next(now)
			if !due {
				break
			}
			u.begin(&backgroundLoad{agenda, next}, now)
		}
	}
}

// backgroundLoad is the reason for a load that an upkeep has begun.
type backgroundLoad struct {
	from *freshness.DueQueue
	freshness.DueKey
}

func (e *backgroundLoad) retry(now cache.Millis) {
	e.Due = now + retryDelay
	e.from.Add(e.DueKey)
}

// begin begins the load of an errand, unless the key has another value by now.
func (u *maintenance) begin(e *backgroundLoad, now cache.Millis) {
	a, k := u.shard, u.shard.engine.layout.Key([]byte(e.Key))
	if !a.leadsSoon(k.Bytes) || a.loader.table.Line(k.Bytes) != u.origin.id {
		return
	}
	if !a.leads(&k) || a.loader.pending.has(&k) {
		e.retry(now)
		return
	}
	deadline, exists := a.space.Deadline(&k, now)
	if exists != (e.from == &u.extended) || deadline != e.Deadline || exists && !a.space.IsLoaded(&k) {
		return
	}
	switch state, load, _ := a.loader.table.Ask(k.Bytes, now); state {
	case origin.Absent:
	case origin.Begins:
		u.loads++
		a.loader.pass(&loadedKey{load: load, owner: a.owner, background: e})
	default:
		e.retry(now)
	}
}

// loadEnded notes the end of any load of the line. current is false if the load is outdated.
func (u *maintenance) loadEnded(e *update, current bool) {
	key, now, failed := e.load.Key.Name, u.shard.engine.now(), origin.IsOutage(e.err)
	switch {
	case e.args == nil:
	case failed:
		u.extended.Add(freshness.DueKey{Key: string(key), Due: now + retryDelay, Deadline: e.deadline})
	default:
		u.gotRow(key, &e.found)
	}
	if e.background == nil {
		return
	}
	u.loads--
	u.resumes = 0
	failed = failed || errors.As(e.err, &origin.Unreadable{})
	if failed && e.background.from == &u.wanted {
		u.countFailure(e.background, now)
	}
	persists := e.background.from == &u.wanted && e.background.Failures < mostFailures
	// An extended key that fails while its origin works is left to its next refresh.
	if !current || failed && (persists || u.origin.failingSince.Load() != 0) {
		e.background.retry(now)
	}
	u.reload(now)
}

// countFailure counts a failure against a key if others have been loaded since the last one. Otherwise the table may be locked
// or missing, as in a migration. Then one key after the other is tried, with pauses, for as long as that lasts.
func (u *maintenance) countFailure(e *backgroundLoad, now cache.Millis) {
	answers := u.origin.found.Load() + u.origin.absent.Load()
	if answers == u.answers {
		u.resumes = now + retryDelay
		return
	}
	u.answers = answers
	e.Failures++
}

// readNil notes that a client may cache the absence of a key. Without follow, that ends like the cached miss here.
func (u *maintenance) readNil(key []byte) {
	line, n := u.origin.cfg, u.shard.engine
	if line.Follow || u.absent.Has(key) {
		return
	}
	if !u.absent.Add(freshness.DueKey{Key: string(key), Due: n.now() + line.Absent.Milliseconds()}) {
		u.shard.tracked.Changed(0, key)
	}
}

// invalidateNil sends an invalidation for a key if it is missing, because its origin may have it by now.
func (a *Shard) invalidateNil(key []byte) {
	if a.engine.server.Tracks() && a.lacks(key) {
		a.tracked.Changed(0, key)
	}
}

// invalidateNils is invalidateNil for the tracked keys that fits chooses by their line and their name. It also
// aborts the transactions that watch such a key.
func (a *Shard) invalidateNils(fits func(line int, key []byte) bool) {
	missing := func(key []byte) bool {
		line := a.loader.table.Line(key)
		return line >= 0 && fits(line, key) && a.lacks(key)
	}
	a.tracked.ChangedFunc(missing)
	a.watched.TouchFunc(0, missing)
}

// lacks reports whether a key is missing in a shard that this node leads.
func (a *Shard) lacks(key []byte) bool {
	k := a.engine.layout.Key(key)
	return a.leadsSoon(key) && !a.space.Exists(0, &k, a.engine.now())
}

// maintenanceOf returns the upkeep for the line of a key, or nil.
func (l *loader) maintenanceOf(key []byte) *maintenance {
	line := l.table.Line(key)
	if line < 0 {
		return nil
	}
	return l.maintenance[line]
}
