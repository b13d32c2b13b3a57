package node

import (
	"math"
	"slices"
	"strconv"
	"time"

	"duva/actor"
	"duva/cache"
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
	report  *backlogReport // on its way through the log; nil: there is none
	failure error          // of the last store; nil: it has not failed
	later   bool           // a deliverAgain is on its way, because a store has failed
	rows    laterRows      // that differ from their writes
	missed  bool           // the settings have no such origin, and the server has logged that
}

// backlogReport is a backlogRow on its way through the log.
type backlogReport struct {
	request
	call    cache.Call
	batch   cache.Batch
	join    actor.Join
	refuses bool // it reports delivery.refusal
}

// deliverAgain continues a delivery after a pause.
type deliverAgain struct {
	shard int
	of    *backlog
	since *origin.Sender
}

// reportEnded says that a backlogReport has been applied, or has been returned.
type reportEnded struct {
	shard int
	of    *backlog
	*backlogReport
}

func (deliverAgain) toShard() {}
func (reportEnded) toShard()  {}

// deliveryMessages is the number of messages that a backlog may have in the mailbox of its actor: a store, a deliverAgain, a report and
// its end, as many from the last time that this node has led the shard, and a step of a headDrop.
const deliveryMessages = 9

// deliver continues all deliveries of a log, if this node leads it. The caller may change the state of the log.
func (n *Node) deliver(s *replicated) {
	n.countUnsent(&s.backlogs, s.Leads() || s.Number == Whole)
	for _, b := range s.backlogs.all {
		if !s.Leads() {
			b.delivery = delivery{}
			continue
		}
		if b.sender == nil && !n.beginDelivery(s, b) {
			continue
		}
		n.inform(s, b)
		if b.later || b.refusal != nil || b.dropping {
			continue
		}
		if name, from, to, writes, ok := b.sender.Next(n.now()); ok {
			b.rows.ask(writes)
			order := &storeOrder{owner: s.Number, outbox: strconv.FormatUint(name, 16), from: from, to: to, writes: writes, log: true, of: b, sender: b.sender}
			if order.refused, order.err = adapt(writes, b.to.line); order.err != nil {
				n.tellShard(s.Number, order)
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

// receiver returns the origin of the line with `write behind` that has a pattern, or nil.
func (n *Node) receiver(pattern string) *originActor {
	for _, o := range n.origins {
		if o.line.Behind && o.line.Pattern == pattern {
			return o
		}
	}
	return nil
}

// beginDelivery returns false if the settings have no such origin.
func (n *Node) beginDelivery(s *replicated, b *backlog) bool {
	if o := n.receiver(b.pattern); o != nil {
		b.to, b.sender = o, origin.NewSender(b.Backlog, o.line.Together())
		if !o.line.Counts() { // a store of the last leader may still be on its way
			n.deliverLater(s, b, o.line.Timeout)
		}
		return true
	}
	if b.Len() > 0 && !b.missed {
		b.missed = true
		n.ports.Logger.Warn("the log has writes for an origin that the settings lack; they wait until its line is there again", "pattern", b.pattern, "writes", b.Len())
	}
	return false
}

func (n *Node) deliverLater(s *replicated, b *backlog, after time.Duration) {
	b.later = true
	actor.After(n.sys, after, n.journalOr(s.Number), shardMessage(deliverAgain{s.Number, b, b.sender}))
}

// delivered handles the end of a store, or a deliverAgain.
func (n *Node) delivered(s *replicated, m shardMessage) {
	switch m := m.(type) {
	case deliverAgain:
		if m.of == nil {
			n.releaseHeld(s)
			break
		}
		if m.of.sender == m.since && m.since != nil {
			m.of.later = false
		}
	case reportEnded:
		if m.of.report != m.backlogReport {
			break // this node has not led the shard all the time
		}
		m.of.report = nil
		switch {
		case !m.ran():
			n.deliverLater(s, m.of, storePause)
		case m.backlogReport.refuses:
			m.of.refusal = nil
			m.of.sender.Again()
		}
	case *storeOrder:
		if m.closes != nil {
			n.closed(s, m)
			break
		}
		b := m.of
		if b.sender != m.sender {
			break
		}
		b.failure = nil
		switch r := b.sender.End(m.refused, m.err); r.Kind {
		case origin.Arrives:
			b.to.caches(m.writes[0].Name, b.to.usualDeadline())
			b.to.written.Add(int64(r.To - max(b.arrived, b.Stored)))
			b.takeRows(m, r.To)
			b.arrived = r.To
		case origin.Refuses:
			b.to.refused.Add(int64(r.To - r.From + 1))
			b.to.refusedLater(r.Reason)
			b.refusal = &r
		case origin.Fails:
			b.failure = m.err
			b.sender.Again()
			n.deliverLater(s, b, pauseAfter(m.err))
		}
	}
	n.deliver(s)
}

// inform writes the result of stores to the log, unless an earlier report is on its way.
func (n *Node) inform(s *replicated, b *backlog) {
	if b.report != nil || b.later {
		return
	}
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	switch {
	case b.arrived > b.Stored:
		keys, rows := n.rowsOf(b)
		b.report = n.report(s, b, keys, "arrived", append([]string{number(b.arrived), strconv.FormatInt(b.to.line.TTL.Milliseconds(), 10)}, rows...)...)
	case b.refusal != nil:
		var keys []cache.Key
		for _, u := range b.Unsent(b.refusal.From, b.refusal.To) {
			keys = append(keys, n.layout.Key(u.Name))
		}
		b.report = n.report(s, b, keys, "refused", number(b.refusal.From), number(b.refusal.To), b.refusal.Reason)
		b.report.refuses = true
	default:
		return
	}
	r := b.report
	r.join.OnZero(func() { n.tellShard(s.Number, reportEnded{s.Number, b, r}) })
}

// report passes a backlogRow to the log. change is its first argument. It may delete the copies of some keys. Its join ends when the
// command has run, or has been returned.
func (n *Node) report(s *replicated, b *backlog, keys []cache.Key, change string, args ...string) *backlogReport {
	r := &backlogReport{}
	r.call = cache.Call{Cmd: backlogRow, Now: n.now(), Args: [][]byte{[]byte(backlogRow.Name), []byte(change), []byte(b.pattern), []byte(strconv.Itoa(b.piece))}}
	if r.call.Keys = keys; keys == nil {
		r.call.Marks = cache.Loaded // it changes no value
	}
	for _, arg := range args {
		r.call.Args = append(r.call.Args, []byte(arg))
	}
	r.batch.Add(&r.call)
	r.join.Add(1)
	r.request = request{batch: &r.batch, shard: s.Number, done: &r.join}
	n.tellShard(s.Number, &r.request)
	return r
}

// ran reports whether the command has been applied.
func (r *backlogReport) ran() bool { return r.batch.First == nil && r.call.Verdict == cache.Accepted }

// startBacklogs prepares the logs for the lines with `write behind`.
func (n *Node) startBacklogs(lines []config.Origin) {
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
	for _, s := range n.logs() { // each has a number of its own, because the names of its backlogs follow from the number
		s.SetPreamble(behindWords(lines, n.sys.Uint64()))
	}
}

// backlogOf returns the backlog of a key, or nil. The caller holds the owner of the key.
func (n *Node) backlogOf(key []byte) *origin.Backlog {
	if !n.behind {
		return nil
	}
	k := n.layout.Key(key)
	line := n.fetchesOf(&k).table.Line(key)
	if line < 0 {
		return nil
	}
	log := int(k.Shard)
	if n.journal != nil {
		log = Whole
	}
	return n.state(log).backlogs.of(n.origins[line].line.Pattern, key)
}

// unsent completes a load if the newest value of the key is not in the origin yet.
func (n *Node) unsent(m *loadedKey) (ok bool) {
	m.found, ok = n.backlogOf(m.load.Key.Name).Find(m.load.Key.Name, n.now(), n.origins[m.load.Line].line.Types() == config.AllTypes)
	return ok
}
