package origincache

import (
	"bytes"
	"errors"

	"duva/cache"
	"duva/cluster/origin"
	"duva/cluster/session"
	"duva/config"
)

// maintenance does the background work for one origin's keys in one shard actor. Read-through acts only on a miss,
// which is not enough for a value that outlived its TTL during an outage, a key that a search index needs, or a nil
// reply that a client has cached. Such keys wait in bounded queues, and each of the actor's periodic sweeps handles
// those that are due.
type maintenance struct {
	engine *Engine
	shard  *Shard
	origin *originActor

	// aging holds the values whose deadline is their row's own expiration time, which the TTL and EXPIRE commands need
	// to see. These values must still leave the cache within the origin's ttl option. If the queue is full, or is
	// missing the loads of an earlier leader or process, a scan of the cache finds the remaining values.
	aging   origin.DueQueue
	scanAt  cache.Millis // when the scan is due, or 0 if none is needed
	hasFirm bool         // the cache may hold values that belong in the aging queue
	found   [][]byte     // keys from the last scan that have not been deleted yet

	// extended holds the stale values that are being served because their load failed. They are reloaded when the
	// origin recovers. If the queue is full, further values stay until their next refresh.
	extended origin.DueQueue

	// wanted holds the missing keys that a search index needs. If the queue is full, a warning is logged.
	wanted origin.DueQueue
	warned cache.Millis

	// restored holds the stale copies from an RDB file, whose indexes are defined only after its keys are loaded. It is
	// larger than wanted, so that an overflow still triggers wanted's warning.
	restored origin.DueQueue

	// absent holds the missing keys for which clients may have cached nil. If the queue is full, further keys are
	// invalidated immediately.
	absent origin.DueQueue

	// edited holds the copies that clients have changed. Once it has overflowed, verify skips every copy that looks
	// edited.
	edited    origin.DueQueue
	editsLost bool

	loads     int          // loads in flight for extended and wanted
	resumes   cache.Millis // when to try a single load after countFailure has paused them; otherwise 0
	successes int64        // the origin's count of successful loads at the last failure
}

const (
	dueQueueBytes   = 64 << 20 // limit per queue, summed over all shard actors; maintenance.restored gets 1/8 more
	backgroundLoads = 512      // approximate limit on loads in flight per origin and node; further keys wait
	agedPerSweep    = 4096     // keys that dropAged handles per sweep; further keys wait for the next one
	maxFailures     = 5        // a wanted key is dropped after this many failures while other keys load

	retryDelay   = 500    // milliseconds before a retry, so that a health check can detect an outage first
	warningPause = 60_000 // milliseconds between warnings that the wanted queue is full
)

func newMaintenance(s *Shard, o *originActor) *maintenance {
	m, limit := &maintenance{engine: s.engine, shard: s, origin: o}, dueQueueBytes/s.engine.layout.Owners
	m.aging.Limit, m.extended.Limit, m.wanted.Limit, m.absent.Limit = limit, limit, limit, limit
	m.restored.Limit, m.edited.Limit = limit+limit/8, limit
	// Assume that there are values to age, because replicas do not track the deadlines of write-behind writes.
	m.hasFirm = o.cfg.Behind && o.cfg.Counts() && o.cfg.TTL > 0
	return m
}

// run does the work that is due.
func (m *maintenance) run(now cache.Millis) {
	if m.origin.removed.Load() || m.engine.shared.Refuses(session.Loading) {
		return
	}
	for next, due := m.absent.Next(now); due; next, due = m.absent.Next(now) {
		m.shard.invalidateNil([]byte(next.Key))
	}
	for next, due := m.restored.Next(now); due; next, due = m.restored.Next(now) {
		m.shard.port.AdoptIndexes()
		m.reloadIfIndexed([]byte(next.Key))
	}
	if m.origin.staleUntil() <= now {
		m.dropAged(now)
	}
	m.reload(now)
}

// exceedsTTL reports whether a firm deadline (a hard TTL) is later than the origin's ttl option allows. It applies only
// to SQL databases. Other origins specify how long a value may be cached, which overrides the ttl option.
func (m *maintenance) exceedsTTL(deadline, now cache.Millis) bool {
	cfg := m.origin.cfg
	return cfg.TTL > 0 && deadline > now+cfg.TTL.Milliseconds() && cfg.Counts()
}

// gotRow updates the aging queue for a row that has just been read and is being cached.
func (m *maintenance) gotRow(key []byte, row *origin.Found) {
	now := m.engine.now()
	if !row.Firm || !m.exceedsTTL(now+row.TTL.Milliseconds(), now) {
		m.aging.Remove(string(key))
		return
	}
	m.age(key, now)
}

// wroteDeadline updates the aging queue after the origin has stored a client's write with a deadline. A partial write,
// such as EXPIRE, does not refresh the other columns, so it does not restart their TTL.
func (m *maintenance) wroteDeadline(key []byte, deadline cache.Millis, partial bool) {
	switch cfg, now := m.origin.cfg, m.engine.now(); {
	case cfg.TTL == 0 || !cfg.Counts() || partial && m.aging.Has(key):
	case partial || m.exceedsTTL(deadline, now):
		m.age(key, now)
	default:
		m.aging.Remove(string(key))
	}
}

// age schedules a value's deletion after the origin's TTL.
func (m *maintenance) age(key []byte, now cache.Millis) {
	m.hasFirm = true
	if !m.aging.Add(origin.DueKey{Key: string(key), Due: now + m.origin.cfg.TTL.Milliseconds()}) {
		m.planScan()
	}
}

// noteFirm notes that a log or a snapshot has a value with a firm deadline.
func (m *maintenance) noteFirm(deadline cache.Millis) {
	m.hasFirm = m.hasFirm || m.exceedsTTL(deadline, m.engine.now())
}

// planScan schedules a scan, because the aging queue may be incomplete.
func (m *maintenance) planScan() {
	if m.hasFirm && m.scanAt == 0 {
		m.scanAt = m.origin.usualDeadline()
	}
}

// dropAged deletes the values that have outlived the origin's TTL but not their own deadline.
func (m *maintenance) dropAged(now cache.Millis) {
	s := m.shard
	if m.scanAt != 0 && m.scanAt <= now && len(m.found) == 0 {
		m.scanAt = 0
		s.space.MakeStale(now, func(key []byte, _ cache.Millis) (cache.Millis, bool) {
			if s.loader.table.Line(key) == m.origin.id && m.isAged(key) {
				m.found = append(m.found, bytes.Clone(key))
			}
			return 0, false
		})
	}
	for range agedPerSweep {
		next, due := m.aging.Next(now)
		key := []byte(next.Key)
		switch {
		case due:
		case len(m.found) > 0:
			key, m.found = m.found[0], m.found[1:]
		default:
			m.found = nil
			return
		}
		if m.isAged(key) {
			s.unload(key, now, func() {})
		}
	}
}

// isAged reports whether a key's deadline is its row's expiration time, and this leader has not refreshed the value
// within the origin's TTL.
func (m *maintenance) isAged(key []byte) bool {
	s := m.shard
	if m.aging.Has(key) || !s.leadsSoon(key) {
		return false
	}
	k := s.engine.layout.Key(key)
	deadline, _ := s.space.Deadline(&k, s.engine.now())
	return deadline > 0 && s.loader.isFirm(m.origin.id, &k, deadline) &&
		(s.space.IsLoaded(&k) || m.origin.cfg.Behind)
}

// reloadIfIndexed queues a reload for a key that is being invalidated, if a search index covers it. Searches never load
// keys themselves.
func (m *maintenance) reloadIfIndexed(key []byte) {
	if m.shard.space.Indexes(key) && m.indexable() {
		m.want(key)
	}
}

// restore is like reloadIfIndexed, for a key in the RDB file that is being loaded.
func (m *maintenance) restore(key []byte) {
	if m.indexable() {
		m.restored.Add(origin.DueKey{Key: string(key)})
	}
}

// indexable reports whether the origin may have values of a type that indexes read.
func (m *maintenance) indexable() bool {
	return m.origin.cfg.As == "hash" || m.origin.cfg.Types() == config.AllTypes
}

// changed is called when the origin may have a new value for a key, and the cache is not getting that value. It
// invalidates any nil that clients have cached, and queues a reload if a search index needs the key.
func (m *maintenance) changed(key []byte) {
	s, k := m.shard, m.engine.layout.Key(key)
	s.invalidateNil(key)
	s.port.AdoptIndexes()
	// Without the ttl option, an index is expected to cover every row, so even an uncached key is loaded.
	if m.origin.cfg.TTL == 0 || s.space.Exists(0, &k, s.engine.now()) {
		m.reloadIfIndexed(key)
	}
}

// want queues a key for a later sweep to load, if it is still missing then.
func (m *maintenance) want(key []byte) {
	e := m.engine
	m.origin.indexed.Store(true)
	if m.wanted.Has(key) || m.wanted.Add(origin.DueKey{Key: string(key), Due: e.now() + 1}) {
		return
	}
	if e.now() >= m.warned+warningPause {
		m.warned = e.now()
		e.logger.Warn("too many keys are waiting to be reloaded, so searches may miss some; run ORIGIN FILL",
			"pattern", m.origin.cfg.Pattern)
	}
}

// reload starts the loads that are due in m.extended and m.wanted. It does nothing while the origin is failing or
// writes are paused.
func (m *maintenance) reload(now cache.Millis) {
	if m.origin.failingSince.Load() != 0 || m.engine.server.Paused() || now < m.resumes {
		return
	}
	limit := 1
	if m.resumes == 0 {
		limit += backgroundLoads / m.engine.layout.Owners
	}
	for _, queue := range [...]*origin.DueQueue{&m.extended, &m.wanted} {
		for m.loads < limit {
			next, due := queue.Next(now)
			if !due {
				break
			}
			m.begin(&backgroundLoad{queue, next}, now)
		}
	}
}

// backgroundLoad identifies the queued key behind a load that no client is waiting for. The key returns to its queue if
// the load must be retried.
type backgroundLoad struct {
	from *origin.DueQueue
	origin.DueKey
}

// retry makes the key due again after a pause.
func (b *backgroundLoad) retry(now cache.Millis) {
	b.Due = now + retryDelay
	b.from.Add(b.DueKey)
}

// begin starts a background load if this node is still responsible for the key, and the key still needs the load. If
// the load cannot start yet, the key returns to its queue.
func (m *maintenance) begin(b *backgroundLoad, now cache.Millis) {
	s, k := m.shard, m.engine.layout.Key([]byte(b.Key))
	if !s.leadsSoon(k.Bytes) || s.loader.table.Line(k.Bytes) != m.origin.id {
		return
	}
	if !s.leads(&k) || s.loader.pending.has(&k) {
		b.retry(now)
		return
	}
	deadline, exists := s.space.Deadline(&k, now)
	if exists != (b.from == &m.extended) || deadline != b.Deadline || exists && !s.space.IsLoaded(&k) {
		return
	}
	switch state, load, _ := s.loader.table.Ask(k.Bytes, now); state {
	case origin.Absent:
	case origin.Begins:
		m.loads++
		s.loader.pass(&loadedKey{load: load, owner: s.owner, background: b})
	default:
		b.retry(now)
	}
}

// loadEnded is called whenever one of the loader's loads for this origin ends. current is false if the load is
// outdated.
func (m *maintenance) loadEnded(u *update, current bool) {
	key, now, failed := u.load.Key.Name, m.engine.now(), origin.IsOutage(u.err)
	switch {
	case u.args == nil:
	case failed:
		m.extended.Add(origin.DueKey{Key: string(key), Due: now + retryDelay, Deadline: u.deadline})
	default:
		m.gotRow(key, &u.found)
	}
	if u.background == nil {
		return
	}
	m.loads--
	m.resumes = 0
	failed = failed || errors.As(u.err, &origin.Unreadable{})
	if failed && u.background.from == &m.wanted {
		m.countFailure(u.background, now)
	}
	persists := u.background.from == &m.wanted && u.background.Failures < maxFailures
	// If an extended key fails while its origin is healthy, leave it to its next refresh.
	if !current || failed && (persists || m.origin.failingSince.Load() != 0) {
		u.background.retry(now)
	}
	m.reload(now)
}

// countFailure counts a failure against a key only if other keys have been loaded since the previous failure. Otherwise
// the whole table may be locked or missing, for example during a migration, so keys are tried one at a time, with
// delays, for as long as that lasts.
func (m *maintenance) countFailure(b *backgroundLoad, now cache.Millis) {
	successes := m.origin.found.Load() + m.origin.absent.Load()
	if successes == m.successes {
		m.resumes = now + retryDelay
		return
	}
	m.successes = successes
	b.Failures++
}

// NoteRead records that a client with CLIENT TRACKING has read a key. If the key does not exist in its origin, the
// client caches nil, and needs an invalidation when the key may have been created.
func (s *Shard) NoteRead(key []byte) {
	if s.loader == nil {
		return
	}
	if _, missed := s.loader.table.Outcome(key); !missed {
		return
	}
	if m := s.loader.maintenanceOf(key); m != nil {
		m.readNil(key)
	}
}

// readNil records that a client may have cached a key's absence. Without the follow option, the client is sent an
// invalidation once the time for which the server caches a miss has passed.
func (m *maintenance) readNil(key []byte) {
	cfg, e := m.origin.cfg, m.engine
	if cfg.Follow || m.absent.Has(key) {
		return
	}
	if !m.absent.Add(origin.DueKey{Key: string(key), Due: e.now() + cfg.Absent.Milliseconds()}) {
		m.shard.tracked.Changed(0, key)
	}
}

// invalidateNil sends a tracking invalidation for a key that is not cached, because it may now exist in its origin.
func (s *Shard) invalidateNil(key []byte) {
	if s.engine.server.Tracks() && s.isMissing(key) {
		s.tracked.Changed(0, key)
	}
}

// invalidateNils is like invalidateNil, for all tracked keys that fits selects by origin ID and name. It also aborts
// the transactions that watch such a key.
func (s *Shard) invalidateNils(fits func(id int, key []byte) bool) {
	missing := func(key []byte) bool {
		id := s.loader.table.Line(key)
		return id >= 0 && fits(id, key) && s.isMissing(key)
	}
	s.tracked.ChangedFunc(missing)
	s.watched.TouchFunc(0, missing)
}

// isMissing reports whether a key is not cached and belongs to a shard that this node leads, or is about to.
func (s *Shard) isMissing(key []byte) bool {
	k := s.engine.layout.Key(key)
	return s.leadsSoon(key) && !s.space.Exists(0, &k, s.engine.now())
}

// maintenanceOf returns the maintenance for the origin of a key, or nil.
func (ld *loader) maintenanceOf(key []byte) *maintenance {
	id := ld.table.Line(key)
	if id < 0 {
		return nil
	}
	return ld.maintenance[id]
}
