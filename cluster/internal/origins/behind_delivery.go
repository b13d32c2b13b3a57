package origins

import (
	"math"
	"slices"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/internal/level"
	"duva/cluster/origin"
	"duva/config"
	"duva/persist/rdb"
)

// delivery is the leader's part of a backlog: it sends the writes to the origin, and the results to the log. It is zero on other nodes.
type delivery struct {
	sender  *origin.Sender
	to      *originActor
	arrived uint64         // number of the last write that the origin has. The log learns it from the next report
	refusal *origin.Report // of the first writes after it; nil: there is none
	reports bool           // a report is on its way through the log
	failure error          // of the last store; nil: it has not failed
	later   bool           // the delivery pauses, for example because a store has failed
	rows    returnedRows   // that differ from their writes
	missed  bool           // the settings have no such origin, and the server has logged that
}

// deliveryMessages is the number of messages that a backlog may have in the mailbox of its actor: a store, the end of a pause, a report and
// its end, as many from the last time that this node has led the shard, and a step of a headDrop.
const deliveryMessages = 9

// deliver continues all deliveries of a log, if this node leads it. The caller may change the state of the log.
func (n *Engine) deliver(s *Log) {
	n.countUnsent(&s.backlogs, s.ours())
	for _, b := range s.backlogs.all {
		if !s.Leads() {
			b.delivery = delivery{}
			continue
		}
		if b.sender == nil && !n.beginDelivery(s, b) {
			continue
		}
		n.logResults(s, b)
		if b.later || b.refusal != nil || b.dropping {
			continue
		}
		if name, from, to, writes, ok := b.sender.Next(n.now()); ok {
			b.rows.ask(writes)
			sender := b.sender
			order := &storeRequest{outbox: strconv.FormatUint(name, 16), from: from, to: to, writes: writes, replyTo: n.journalOr(s.Number),
				ended: func(m *storeRequest) { n.continueDelivery(s, b, sender, func() { n.delivered(s, b, m) }) }}
			if order.refused, order.err = adapt(writes, b.to.cfg); order.err != nil {
				b.to.returnStore(order)
				continue
			}
			b.to.certain(b.to.ref.TellNext(order))
		}
	}
}

// adapt changes writes for an origin. Only a Redis server can have all types, and the same lifetimes as the cache. adapt returns the
// first write that another origin cannot have, with an error, or -1.
func adapt(writes []origin.Write, line *config.Origin) (refused int, err error) {
	types := line.Types()
	for i := range writes {
		w := &writes[i]
		switch {
		case types == config.AllTypes:
			w.Fields, w.Keep = nil, false
		case !w.Delete && w.Value == nil && (w.Fields == nil || types == "strings"):
			return i, origin.Refused{Reason: line.Pattern + " can have " + types + " only"}
		case rdb.HasFieldDeadlines(w.Dump):
			return i, origin.Refused{Reason: cache.RefusedFieldDeadlines}
		default:
			w.Dump = nil
		}
	}
	return -1, nil
}

// behindOrigin returns the origin of the line with `write behind` that has a pattern, or nil.
func (n *Engine) behindOrigin(pattern string) *originActor {
	for _, o := range n.origins {
		if o.cfg.Behind && o.cfg.Pattern == pattern {
			return o
		}
	}
	return nil
}

// beginDelivery returns false if the settings have no such origin.
func (n *Engine) beginDelivery(s *Log, b *backlog) bool {
	if o := n.behindOrigin(b.pattern); o != nil {
		b.to, b.sender = o, origin.NewSender(b.Backlog, o.cfg.Together())
		if !o.cfg.Counts() { // a store of the last leader may still be on its way
			n.deliverLater(s, b, o.cfg.Timeout)
			b.sender.Uncounted()
		}
		return true
	}
	if b.Len() > 0 && !b.missed {
		b.missed = true
		n.logger.Warn("the log has writes for an origin that the settings lack; they wait until its line is there again", "pattern", b.pattern, "writes", b.Len())
	}
	return false
}

// continueDelivery takes a step of the delivery that has a sender, unless this node has ceased to lead the log since that delivery began.
func (n *Engine) continueDelivery(s *Log, b *backlog, sender *origin.Sender, step func()) {
	if b.sender == sender {
		step()
	}
	n.deliver(s)
}

// deliverLater lets a delivery pause.
func (n *Engine) deliverLater(s *Log, b *backlog, pause time.Duration) {
	sender := b.sender
	b.later = true
	s.after(pause, func() { n.continueDelivery(s, b, sender, func() { b.later = false }) })
}

// delivered handles the end of a store.
func (n *Engine) delivered(s *Log, b *backlog, m *storeRequest) {
	b.failure = nil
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
		b.to.refusedLater(r.Reason)
		b.refusal = &r
	case origin.Fails:
		b.failure = m.err
		b.sender.Again()
		n.deliverLater(s, b, pauseAfter(m.err))
	}
}

// logResults writes the result of stores to the log, unless an earlier report is on its way.
func (n *Engine) logResults(s *Log, b *backlog) {
	sender, refuses := b.sender, b.arrived <= b.Stored
	if b.reports || b.later || refuses && b.refusal == nil {
		return
	}
	b.reports = true
	ended := func(ran bool) {
		n.continueDelivery(s, b, sender, func() {
			if b.reports = false; !ran {
				n.deliverLater(s, b, storePause)
			} else if refuses {
				b.refusal = nil
				sender.Again()
			}
		})
	}
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	if !refuses {
		n.ageStored(b)
		keys, rows := n.rowsOf(b)
		change, ttl := "stored", strconv.FormatInt(b.to.cfg.TTL.Milliseconds(), 10)
		if n.level() < level.StoredCopies {
			change = "arrived"
		}
		n.logRecord(s, b, keys, ended, change, append([]string{number(b.arrived), ttl}, rows...)...)
		return
	}
	var keys []cache.Key
	for _, u := range b.Unsent(b.refusal.From, b.refusal.To) {
		keys = append(keys, n.layout.Key(u.Name))
	}
	n.logRecord(s, b, keys, ended, "refused", number(b.refusal.From), number(b.refusal.To), b.refusal.Reason)
}

// startBacklogs prepares the logs for the lines with `write behind`.
func (n *Engine) startBacklogs(lines []config.Origin) {
	n.behind = slices.ContainsFunc(lines, func(l config.Origin) bool { return l.Behind })
	if !n.behind {
		return
	}
	n.leastBacklog = math.MaxInt64
	for i := range lines {
		if lines[i].Behind {
			n.leastBacklog = min(n.leastBacklog, lines[i].Backlog)
		}
	}
	for _, s := range n.server.Logs() {
		n.setPreamble(s)
	}
}

// setPreamble describes the lines with `write behind` in the entries of a log. Each log has a number of its own,
// because the names of its backlogs follow from the number.
func (n *Engine) setPreamble(s *Log) {
	if !n.behind {
		return
	}
	var lines []config.Origin
	for _, o := range n.origins {
		lines = append(lines, *o.cfg)
	}
	s.SetPreamble(append(preambleWords(lines, n.sys.Uint64()), n.formsWord()))
}

// backlogOf is owing for the name of a key.
func (n *Engine) backlogOf(key []byte) *origin.Backlog {
	k := n.layout.Key(key)
	if b := n.unsentBacklog(&k); b != nil {
		return b.Backlog
	}
	return nil
}

// unsentBacklog returns the backlog with an unsent write of a key, or nil. It may be that of a line which the settings no
// longer have; that of the present line comes first. The caller holds the owner of the key.
func (n *Engine) unsentBacklog(k *cache.Key) (found *backlog) {
	if !n.hasLog() {
		return nil
	}
	for _, b := range n.logOf(int(k.Shard)).backlogs.all {
		if b.Newest(k.Bytes) != nil && (found == nil || b.to != nil) {
			found = b
		}
	}
	return found
}

// loadUnsent completes a load if the newest value of the key is not in the origin yet.
func (n *Engine) loadUnsent(m *loadedKey) (ok bool) {
	m.found, ok = n.backlogOf(m.load.Key.Name).Find(m.load.Key.Name, n.now(), n.origins[m.load.Line].cfg.Types() == config.AllTypes)
	return ok
}
