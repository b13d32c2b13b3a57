package origincache

import (
	"math"
	"slices"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/origin"
	"duva/config"
	"duva/persist/rdb"
)

// delivery is the leader's state for a backlog, and is zero on all other nodes. If every replica sent the writes, the
// origin would receive them several times and out of order. Only the leader sends them, one store (a transaction in the
// origin) at a time, and it tells the other replicas which writes have arrived by adding a record to the log (see
// recordCommand).
type delivery struct {
	sender         *origin.Sender
	to             *originActor
	arrived        uint64         // number of the last write that reached the origin; the next record replicates it
	refusal        *origin.Report // the origin's refusal of the writes right after arrived, or nil
	recordInFlight bool           // a record is in flight in the log
	failure        error          // the last store's error, or nil if it succeeded
	paused         bool           // delivery is paused, for example after a failed store
	rows           returnedRows   // rows that differ from what was written
	warned         bool           // already warned that the origin is no longer configured

	attempts origin.Attempts
	refused  bool // the origin refused a write, so no earlier leader can have sent the writes after it
}

// BacklogMessages is the maximum number of messages that one backlog can have in its actor's mailbox: four for the
// current leadership (a store, a retry timer, a record and the record's completion), four left over from the previous
// time that this node led the shard, and one step of a headDrop.
const BacklogMessages = 9

// JournalMessages is the corresponding maximum for all of one origin's backlogs in the journal.
const JournalMessages = BacklogMessages * journalPartitions

// Deliver updates the memory accounting for the backlogs and, if this node leads the log, sends their next writes to
// the origins. The node calls it after applying entries, after a leadership change, and after Clear.
func (l *Log) Deliver() {
	l.countUnsent()
	for _, b := range l.backlogs.all {
		if !l.Leads() {
			b.delivery = delivery{}
			continue
		}
		if b.sender == nil && !l.beginDelivery(b) {
			continue
		}
		l.logResults(b)
		if b.paused || b.refusal != nil || b.dropping {
			continue
		}
		if name, from, to, writes, ok := b.sender.Next(l.engine.now()); ok {
			b.rows.requestAgain(writes)
			sender := b.sender
			request := &storeRequest{
				outbox: strconv.FormatUint(name, 16), from: from, to: to, writes: writes,
				replyTo: l.port,
				ended:   func(m *storeRequest) { l.continueDelivery(b, sender, func() { l.delivered(b, m) }) },
			}
			if request.refused, request.err = adapt(writes, b.to.cfg); request.err != nil {
				b.to.returnStore(request)
				continue
			}
			b.to.mustSend(b.to.ref.TellNext(request))
		}
	}
}

// adapt converts writes in place to the form that an origin stores. Only a Redis server supports all types and the same
// TTLs as the cache. For other origins, adapt returns the index of the first unsupported write and an error. It returns
// -1 if all writes are supported.
func adapt(writes []origin.Write, cfg *config.Origin) (refused int, err error) {
	types := cfg.Types()
	for i := range writes {
		w := &writes[i]
		switch {
		case types == config.AllTypes:
			w.Fields, w.Keep = nil, false
		case !w.Delete && w.Value == nil && (w.Fields == nil || types == "strings"):
			return i, origin.Refused{Reason: cfg.Pattern + " can have " + types + " only"}
		case rdb.HasFieldDeadlines(w.Dump):
			return i, origin.Refused{Reason: cache.RefusedFieldDeadlines}
		default:
			w.Dump = nil
		}
	}
	return -1, nil
}

// behindOrigin returns the write-behind origin with the given pattern, or nil.
func (e *Engine) behindOrigin(pattern string) *originActor {
	for _, o := range e.origins {
		if o.cfg.Behind && o.cfg.Pattern == pattern {
			return o
		}
	}
	return nil
}

// beginDelivery sets up delivery for a backlog. It returns false if the backlog's origin is no longer configured.
func (l *Log) beginDelivery(b *backlog) bool {
	if o := l.engine.behindOrigin(b.pattern); o != nil {
		b.to, b.sender = o, origin.NewSender(b.Backlog, o.cfg.Together())
		// If the origin cannot reject a late store from the previous leader, wait until that store has timed out.
		if !o.cfg.Counts() {
			l.deliverLater(b, o.cfg.Timeout)
			b.sender.Uncounted()
		}
		return true
	}
	if b.Len() > 0 && !b.warned {
		b.warned = true
		l.engine.logger.Warn("found queued writes for an origin that is no longer configured; they will be sent once "+
			"you restore its origin setting", "pattern", b.pattern, "writes", b.Len())
	}
	return false
}

// continueDelivery runs step, unless this node has lost leadership since sender was created, and then calls Deliver.
func (l *Log) continueDelivery(b *backlog, sender *origin.Sender, step func()) {
	if b.sender == sender {
		step()
	}
	l.Deliver()
}

// deliverLater pauses a backlog's delivery for the given time.
func (l *Log) deliverLater(b *backlog, pause time.Duration) {
	sender := b.sender
	b.paused = true
	l.port.After(pause, func() { l.continueDelivery(b, sender, func() { b.paused = false }) })
}

// delivered handles the end of a store.
func (l *Log) delivered(b *backlog, m *storeRequest) {
	b.failure = nil
	if rest := b.Unsent(b.arrived+1, b.Last); !b.refused && len(rest) > 0 && rest[0].At < l.ledSince {
		b.attempts.Unanswered = true // the previous leader may have sent this write
	}
	if !m.unsent {
		m.err = b.attempts.Judge(m.err, l.engine.sys.Elapsed())
	}
	switch r := b.sender.End(m.refused, m.err); r.Kind {
	case origin.Arrives:
		if len(m.writes) > 0 {
			b.to.noteCached(m.writes[0].Name, b.to.usualDeadline())
		}
		b.to.written.Add(int64(b.Until(r.To) - b.Until(b.arrived)))
		b.takeRows(m, r.To)
		b.arrived = r.To
	case origin.Refuses:
		b.to.refused.Add(int64(len(b.Unsent(r.From, r.To))))
		b.to.warnLateRefusal(r.Reason)
		b.refusal = &r
		b.refused = true
	case origin.Fails:
		b.failure = m.err
		b.sender.Again()
		l.deliverLater(b, pauseAfter(m.err))
	}
}

// logResults replicates the outcome of stores through the log, unless delivery is paused or an earlier record is still
// in flight. It logs a refusal only after it has logged the arrival of all earlier writes.
func (l *Log) logResults(b *backlog) {
	sender, arrivalsLogged := b.sender, b.arrived <= b.Stored
	if b.recordInFlight || b.paused || arrivalsLogged && b.refusal == nil {
		return
	}
	b.recordInFlight = true
	ended := func(ran bool) {
		l.continueDelivery(b, sender, func() {
			if b.recordInFlight = false; !ran {
				l.deliverLater(b, storePause)
			} else if arrivalsLogged {
				b.refusal = nil
				sender.Again()
			}
		})
	}
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	if !arrivalsLogged {
		l.engine.noteDeadlines(b)
		keys, rows := l.engine.rowsOf(b)
		ttl := strconv.FormatInt(b.to.cfg.TTL.Milliseconds(), 10)
		l.logRecord(b, keys, ended, "stored", append([]string{number(b.arrived), ttl}, rows...)...)
		return
	}
	var keys []cache.Key
	for _, u := range b.Unsent(b.refusal.From, b.refusal.To) {
		keys = append(keys, l.engine.layout.Key(u.Name))
	}
	l.logRecord(b, keys, ended, "refused", number(b.refusal.From), number(b.refusal.To), b.refusal.Reason)
}

// startBacklogs prepares the logs for the origins with `write behind`.
func (e *Engine) startBacklogs(cfgs []config.Origin) {
	e.behind = slices.ContainsFunc(cfgs, func(cfg config.Origin) bool { return cfg.Behind })
	if !e.behind {
		return
	}
	e.minBacklog = math.MaxInt64
	for i := range cfgs {
		if cfgs[i].Behind {
			e.minBacklog = min(e.minBacklog, cfgs[i].Backlog)
		}
	}
	for _, l := range e.server.Logs() {
		l.setPreamble()
	}
}

// setPreamble makes each of the log's entries start with a description of the write-behind origins. The description
// includes a random ID for this log, from which the names of its backlogs are derived.
func (l *Log) setPreamble() {
	if !l.engine.behind {
		return
	}
	var cfgs []config.Origin
	for _, o := range l.engine.origins {
		cfgs = append(cfgs, *o.cfg)
	}
	l.SetPreamble(append(preambleWords(cfgs, l.engine.sys.Uint64()), l.engine.formsWord()))
}

// backlogOf returns the backlog that holds an unsent write of key, or nil. See unsentBacklog.
func (e *Engine) backlogOf(key []byte) *origin.Backlog {
	k := e.layout.Key(key)
	if b := e.unsentBacklog(&k); b != nil {
		return b.Backlog
	}
	return nil
}

// unsentBacklog returns the backlog that holds an unsent write of k, or nil. The backlog's origin may no longer be
// configured. If several backlogs hold such a write, the leader prefers one that it is delivering. The caller holds the
// key's shard actor.
func (e *Engine) unsentBacklog(k *cache.Key) (found *backlog) {
	if !e.hasLog() {
		return nil
	}
	for _, b := range e.server.Log(int(k.Shard)).backlogs.all {
		if b.Newest(k.Bytes) != nil && (found == nil || b.to != nil) {
			found = b
		}
	}
	return found
}

// loadUnsent answers a load from the backlog if the key's newest value has not reached the origin yet. It reports
// whether it did.
func (e *Engine) loadUnsent(m *loadedKey) (ok bool) {
	key, allTypes := m.load.Key.Name, e.origins[m.load.Line].cfg.Types() == config.AllTypes
	m.found, ok = e.backlogOf(key).Find(key, e.now(), allTypes)
	return ok
}
