package origincache

import (
	"bytes"
	"errors"

	"duva/cache"
	"duva/cluster/internal/origincache/freshness"
	"duva/cluster/origin"
	"duva/cluster/session"
	"duva/config"
)

// maintenance does the work for the keys of one origin and one shard actor that no client asks for. Read-through acts
// only on a miss. That is not enough for a value that has outlived its TTL during an outage, for a key that a search
// index needs, or for a nil that a client has cached. Such keys wait in queues of limited size, and each sweep of the
// actor handles those that are due.
type maintenance struct {
	engine *Engine
	shard  *Shard
	origin *originActor

	// aging has the values that carry the deadline of their row, because TTL and EXPIRE need it, but must leave after
	// the TTL of the origin. If it is full, or lacks the loads of an earlier leader or process, a scan finds the
	// others.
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
	answers int64        // the loads of the origin that had succeeded at the last failure
}

const (
	dueQueueBytes   = 64 << 20 // of one queue, for all shard actors together
	backgroundLoads = 512      // in flight for one origin on a node; further keys wait
	agedPerSweep    = 4096     // further keys wait for the next sweep
	mostFailures    = 5        // of a wanted key while others are loaded; then only a client loads it

	retryDelay   = 500    // milliseconds; by then a check has shown whether the origin is down
	warningPause = 60_000 // milliseconds
)

func newMaintenance(s *Shard, o *originActor) *maintenance {
	m, limit := &maintenance{engine: s.engine, shard: s, origin: o}, dueQueueBytes/s.engine.layout.Owners
	m.aging.Limit, m.extended.Limit, m.wanted.Limit, m.absent.Limit = limit, limit, limit, limit
	m.restored.Limit, m.edited.Limit = limit+limit/8, limit
	m.hasFirm = o.cfg.Behind && o.cfg.Counts() && o.cfg.TTL > 0 // replicas do not note such writes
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
		m.unindexed([]byte(next.Key))
	}
	if m.origin.staleUntil() <= now {
		m.dropAged(now)
	}
	m.reload(now)
}

// exceedsTTL reports whether a firm deadline is later than the option ttl allows, if the origin is a database. Other
// origins state how long a cache may keep a value, which overrides the ttl.
func (m *maintenance) exceedsTTL(deadline, now cache.Millis) bool {
	cfg := m.origin.cfg
	return cfg.TTL > 0 && deadline > now+cfg.TTL.Milliseconds() && cfg.Counts()
}

// gotRow notes that the cache receives a row that has just been read.
func (m *maintenance) gotRow(key []byte, row *origin.Found) {
	now := m.engine.now()
	if !row.Firm || !m.exceedsTTL(now+row.TTL.Milliseconds(), now) {
		m.aging.Remove(string(key))
		return
	}
	m.age(key, now)
}

// wroteDeadline notes that the origin has stored a client's write with a deadline. A partial one, such as EXPIRE, does
// not make the other columns any younger.
func (m *maintenance) wroteDeadline(key []byte, deadline cache.Millis, partial bool) {
	switch cfg, now := m.origin.cfg, m.engine.now(); {
	case cfg.TTL == 0 || !cfg.Counts() || partial && m.aging.Has(key):
	case partial || m.exceedsTTL(deadline, now):
		m.age(key, now)
	default:
		m.aging.Remove(string(key))
	}
}

// age makes a value leave the cache after the TTL of the origin.
func (m *maintenance) age(key []byte, now cache.Millis) {
	m.hasFirm = true
	if !m.aging.Add(freshness.DueKey{Key: string(key), Due: now + m.origin.cfg.TTL.Milliseconds()}) {
		m.planScan()
	}
}

// noteFirm notes that a log or a snapshot has a value with a firm deadline.
func (m *maintenance) noteFirm(deadline cache.Millis) {
	m.hasFirm = m.hasFirm || m.exceedsTTL(deadline, m.engine.now())
}

// planScan notes that aging may be incomplete.
func (m *maintenance) planScan() {
	if m.hasFirm && m.scanAt == 0 {
		m.scanAt = m.origin.usualDeadline()
	}
}

// dropAged deletes the values whose TTL has passed before their deadline.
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

// isAged reports whether a key has the value and the deadline of a row that this leader has not read within the ttl.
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

// unindexed notes that a key leaves the cache because its row may have changed. No search loads a key, so it is loaded
// again if an index covers it.
func (m *maintenance) unindexed(key []byte) {
	if m.shard.space.Indexes(key) && m.indexable() {
		m.want(key)
	}
}

// restore is unindexed for a key of the dump that is being loaded.
func (m *maintenance) restore(key []byte) {
	if m.indexable() {
		m.restored.Add(freshness.DueKey{Key: string(key)})
	}
}

// indexable reports whether the origin may have values of a type that indexes read.
func (m *maintenance) indexable() bool {
	return m.origin.cfg.As == "hash" || m.origin.cfg.Types() == config.AllTypes
}

// changed notes that the origin may have a value for a key that the cache does not get.
func (m *maintenance) changed(key []byte) {
	s, k := m.shard, m.engine.layout.Key(key)
	s.invalidateNil(key)
	s.port.AdoptIndexes()
	if m.origin.cfg.TTL == 0 || s.space.Exists(0, &k, s.engine.now()) { // without a TTL, an index expects new rows too
		m.unindexed(key)
	}
}

// want makes a sweep load a key, if it is missing then.
func (m *maintenance) want(key []byte) {
	e := m.engine
	m.origin.indexed.Store(true)
	if m.wanted.Has(key) || m.wanted.Add(freshness.DueKey{Key: string(key), Due: e.now() + 1}) {
		return
	}
	if e.now() >= m.warned+warningPause {
		m.warned = e.now()
		e.logger.Warn("too many keys are waiting to be reloaded, so searches may miss some; run ORIGIN FILL",
			"pattern", m.origin.cfg.Pattern)
	}
}

// reload begins loads for extended and wanted, unless the origin is down.
func (m *maintenance) reload(now cache.Millis) {
	if m.origin.failingSince.Load() != 0 || m.engine.server.Paused() || now < m.resumes {
		return
	}
	most := 1
	if m.resumes == 0 {
		most += backgroundLoads / m.engine.layout.Owners
	}
	for _, queue := range [...]*freshness.DueQueue{&m.extended, &m.wanted} {
		for m.loads < most {
			next, due := queue.Next(now)
			if !due {
				break
			}
			m.begin(&backgroundLoad{queue, next}, now)
		}
	}
}

// backgroundLoad is the reason for a load that no client waits for. It returns to its queue if the load has to be
// repeated.
type backgroundLoad struct {
	from *freshness.DueQueue
	freshness.DueKey
}

// retry makes the key due again after a pause.
func (b *backgroundLoad) retry(now cache.Millis) {
	b.Due = now + retryDelay
	b.from.Add(b.DueKey)
}

// begin begins a background load, unless the key has another value by now.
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

// loadEnded notes the end of any load of the origin. current is false if the load is outdated.
func (m *maintenance) loadEnded(u *update, current bool) {
	key, now, failed := u.load.Key.Name, m.engine.now(), origin.IsOutage(u.err)
	switch {
	case u.args == nil:
	case failed:
		m.extended.Add(freshness.DueKey{Key: string(key), Due: now + retryDelay, Deadline: u.deadline})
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
	persists := u.background.from == &m.wanted && u.background.Failures < mostFailures
	// An extended key that fails while its origin works is left to its next refresh.
	if !current || failed && (persists || m.origin.failingSince.Load() != 0) {
		u.background.retry(now)
	}
	m.reload(now)
}

// countFailure counts a failure against a key if others have been loaded since the last one. Otherwise the table may be
// locked or missing, as in a migration. Then one key after the other is tried, with pauses, for as long as that lasts.
func (m *maintenance) countFailure(b *backgroundLoad, now cache.Millis) {
	answers := m.origin.found.Load() + m.origin.absent.Load()
	if answers == m.answers {
		m.resumes = now + retryDelay
		return
	}
	m.answers = answers
	b.Failures++
}

// NoteRead notes that a client with CLIENT TRACKING has read a key. If the key is missing in its origin, the client
// caches nil, and needs an invalidation when the origin may have it.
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

// readNil notes that a client may cache the absence of a key. Without follow, that ends like the cached miss here.
func (m *maintenance) readNil(key []byte) {
	cfg, e := m.origin.cfg, m.engine
	if cfg.Follow || m.absent.Has(key) {
		return
	}
	if !m.absent.Add(freshness.DueKey{Key: string(key), Due: e.now() + cfg.Absent.Milliseconds()}) {
		m.shard.tracked.Changed(0, key)
	}
}

// invalidateNil sends an invalidation for a key if it is missing, because its origin may have it by now.
func (s *Shard) invalidateNil(key []byte) {
	if s.engine.server.Tracks() && s.lacks(key) {
		s.tracked.Changed(0, key)
	}
}

// invalidateNils is invalidateNil for the tracked keys that fits chooses by the id of their origin and their name. It
// also aborts the transactions that watch such a key.
func (s *Shard) invalidateNils(fits func(id int, key []byte) bool) {
	missing := func(key []byte) bool {
		id := s.loader.table.Line(key)
		return id >= 0 && fits(id, key) && s.lacks(key)
	}
	s.tracked.ChangedFunc(missing)
	s.watched.TouchFunc(0, missing)
}

// lacks reports whether a key is missing in a shard that this node leads.
func (s *Shard) lacks(key []byte) bool {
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
