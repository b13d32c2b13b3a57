package origincache

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/internal/command/handler"
	"duva/cluster/internal/level"
	"duva/cluster/origin"
	"duva/resp"
)

// unsentWait is an ORIGIN WAIT, by which an operator makes sure that the origins have all writes, as before a shutdown.
// Clients may go on writing, so the backlogs may never be empty. It therefore marks the newest write of each backlog,
// and polls until these have arrived.
type unsentWait struct {
	engine *Engine
	until  time.Duration
	marks  []backlogMark
	unread []*Log // logs that were being replaced by a snapshot when the command began; they have no marks yet
	reply  func(func(*resp.Reply))
}

// backlogMark is the newest write in a backlog when the command began. A snapshot may replace the backlog meanwhile.
type backlogMark struct {
	log       *Log
	pattern   string
	partition int
	last      uint64
}

const unsentPeriod = 10 * time.Millisecond // between two looks

// originWait: ORIGIN WAIT milliseconds. It waits until the origins have all writes up to now, and returns the number of
// those that are missing. Refused writes are missing, too, but it does not wait for them. It also counts the writes of
// shards that other nodes lead, because a shard may have no leader at the moment.
func originWait(e *Engine, c Caller, call *cache.Call) {
	limit, ok := handler.ParseTimeout(call, call.Args[2])
	if !ok {
		return
	}
	if limit == 0 {
		limit = handler.LongestWait
	}
	w := &unsentWait{engine: e, until: e.sys.Elapsed() + limit, unread: slices.Clone(e.server.Logs())}
	if e.sharded() && (c.Session().Relays() || c.Session().Divided()) { // the numbers of all leaders are added up
		w.unread = nil
		e.eachLed(func(l *Log) { w.unread = append(w.unread, l) })
	}
	if unsent, refused := w.missing(); unsent == 0 {
		call.Reply.Int(int64(refused))
		return
	}
	w.reply = c.Later()
	w.later()
}

// later calls look after a pause.
func (w *unsentWait) later() {
	w.engine.server.HoldShards(unsentPeriod, w.look)
}

// missing returns the numbers of the writes that have not arrived: those that still may, and those that wait for ORIGIN
// RETRY or DROP.
func (w *unsentWait) missing() (unsent, refused int) {
	w.followSplits()
	w.unread = slices.DeleteFunc(w.unread, func(l *Log) bool {
		if l.port.Installing() {
			return false
		}
		for _, b := range l.backlogs.all {
			w.marks = append(w.marks, backlogMark{l, b.pattern, b.partition, b.Last})
		}
		return true
	})
	unsent = len(w.unread)
	for _, m := range w.marks {
		if b := m.log.backlogs.find(m.pattern, m.partition); b != nil {
			unsent, refused = unsent+b.Until(m.last), refused+len(b.Refused())
		} else if m.log.port.Installing() {
			unsent++ // the snapshot is being read
		}
	}
	return unsent, refused
}

// followSplits replaces the logs of shards that have split by their descendants, in which the writes keep their
// numbers.
func (w *unsentWait) followSplits() {
	unread, marks := w.unread, w.marks
	w.unread, w.marks = nil, nil
	for _, l := range unread {
		w.unread = append(w.unread, l.descendants()...)
	}
	for _, m := range marks {
		for _, l := range m.log.descendants() {
			w.marks = append(w.marks, backlogMark{l, m.pattern, m.partition, m.last})
		}
	}
}

// look answers the client if no write is missing or the timeout has passed. The caller holds all shard actors.
func (w *unsentWait) look() {
	unsent, refused := w.missing()
	if unsent > 0 && w.engine.sys.Elapsed() < w.until {
		w.later()
		return
	}
	w.reply(func(r *resp.Reply) { r.Int(int64(unsent + refused)) })
}

// originRefused: ORIGIN REFUSED. It lists the writes that origins have refused, with their ids.
func originRefused(e *Engine, _ Caller, call *cache.Call) {
	var all []string
	e.eachLed(func(l *Log) {
		for i, b := range l.backlogs.all {
			for _, u := range b.Refused() {
				all = append(all, fmt.Sprintf("%s  %s  %s", writeID(l, i, u), u.Name, u.Reason))
			}
		}
	})
	handler.AppendList(call.Reply, all)
}

// findRefused returns the place of a refused write, whose id is that of ORIGIN REFUSED.
func (e *Engine) findRefused(id string) (in *Log, of *backlog, write *origin.Owed) {
	parts := strings.Split(id, "-")
	if len(parts) != 3 {
		return nil, nil, nil
	}
	e.eachLed(func(l *Log) {
		i, err := strconv.Atoi(parts[1])
		if l.port.Name() != parts[0] || err != nil || i < 0 || i >= len(l.backlogs.all) {
			return
		}
		for _, u := range l.backlogs.all[i].Refused() {
			if strconv.FormatUint(u.Number, 10) == parts[2] {
				in, of, write = l, l.backlogs.all[i], u
			}
		}
	})
	return in, of, write
}

const errOvertaken = "ORIGIN refused: the key has a newer write, which this one would overwrite; " +
	"use ORIGIN DROP, and write the value again if you want it"

// changeRefused returns the function of ORIGIN RETRY or DROP. change is that of a recordCommand.
func changeRefused(change string) func(*Engine, Caller, *cache.Call) {
	return func(e *Engine, c Caller, call *cache.Call) {
		l, b, u := e.findRefused(string(call.Args[2]))
		if u == nil {
			call.Reply.Error("ERR no such refused write on this node: see ORIGIN REFUSED")
			return
		}
		if change == "retried" && e.behindOrigin(b.pattern) == nil {
			call.Reply.Error("ORIGIN the settings of this node have no line " + b.pattern +
				" with write behind, so the write stays refused")
			return
		}
		if change == "retried" && !b.CanRetry(u) {
			call.Reply.Error(errOvertaken)
			return
		}
		reply, checks := c.Later(), "0"
		if change == "retried" && e.server.Level() >= level.Terms { // a client's write may enter the log first
			checks = "1"
		}
		l.logRecord(b, []cache.Key{e.layout.Key(u.Name)}, func(ran bool) {
			stays := slices.ContainsFunc(b.Refused(), func(o *origin.Owed) bool { return o.Number == u.Number })
			reply(func(to *resp.Reply) {
				switch {
				case !ran:
					to.Error("TRYAGAIN the log does not accept the change at the moment")
				case stays && checks == "1":
					to.Error(errOvertaken)
				default:
					to.OK()
				}
			})
		}, change, strconv.FormatUint(u.Number, 10), checks)
	}
}

// An origin may fail on one write as if it were down, for example with a timeout. Such a write holds up all later ones
// in its backlog. It becomes the first one there, because the stores shrink after failures: see origin.Sender. The
// operator can then drop it.

// writeID returns the id of a write in the backlog with a number in a log.
func writeID(log *Log, backlog int, u *origin.Owed) string {
	return fmt.Sprintf("%s-%d-%d", log.port.Name(), backlog, u.Number)
}

// eachHead calls f with the first unsent write of each backlog that this node leads. The caller holds all shard actors.
func (e *Engine) eachHead(f func(id string, log *Log, b *backlog, u *origin.Owed)) {
	e.eachLed(func(l *Log) {
		for i, b := range l.backlogs.all {
			if u := b.First(); u != nil {
				f(writeID(l, i, u), l, b, u)
			}
		}
	})
}

// originUnsent: ORIGIN UNSENT. It lists the first write of each backlog.
func originUnsent(e *Engine, _ Caller, call *cache.Call) {
	var all []string
	e.eachHead(func(id string, _ *Log, b *backlog, u *origin.Owed) {
		age := time.Duration(max(0, e.now()-u.At)) * time.Millisecond
		text := fmt.Sprintf("%s  %s  written %v ago, %d more behind it", id, u.Name, age, b.Len()-1)
		switch {
		case e.behindOrigin(b.pattern) == nil:
			text += ": the settings have no line " + b.pattern + " with write behind"
		case b.failure != nil:
			text += ": " + b.failure.Error()
		}
		all = append(all, text)
	})
	handler.AppendList(call.Reply, all)
}

// originDrop: ORIGIN DROP id. The write is a refused one, or the first one of its backlog.
func originDrop(e *Engine, c Caller, call *cache.Call) {
	var d *headDrop
	e.eachHead(func(id string, l *Log, b *backlog, u *origin.Owed) {
		if id == string(call.Args[2]) {
			d = &headDrop{engine: e, log: l, of: b, write: u}
		}
	})
	switch {
	case d == nil:
		changeRefused("dropped")(e, c, call)
	case d.of.dropping:
		call.Reply.Error("TRYAGAIN another ORIGIN DROP is under way for this backlog")
	default:
		d.of.dropping, d.reply = true, c.Later()
		d.log.port.After(0, d.setAside)
	}
}

// headDrop is an ORIGIN DROP of an unsent write. No further store of its backlog begins. When the present one has
// ended, the write is set aside like a refused one, and then forgotten. Each step is a turn of the log.
type headDrop struct {
	engine *Engine
	log    *Log
	of     *backlog
	write  *origin.Owed
	reply  func(func(*resp.Reply))
}

// setAside takes the first step. It repeats itself while a store is in flight.
func (d *headDrop) setAside() {
	switch b := d.of; {
	case !d.log.Leads() || d.log.backlogs.find(b.pattern, b.partition) != b:
		d.end("TRYAGAIN the leader of the shard has changed")
	case b.First() == nil || b.First().Number != d.write.Number || b.arrived >= d.write.Number || b.refusal != nil:
		d.end("ORIGIN the origin has stored or refused the write meanwhile")
	case b.sender != nil && b.sender.Busy():
		d.log.port.After(unsentPeriod, d.setAside)
	default:
		number := strconv.FormatUint(d.write.Number, 10)
		forget := func() { d.report(func() { d.end("") }, "dropped", number, "0") }
		d.report(forget, "refused", number, number, "an ORIGIN DROP has set it aside")
	}
}

// report writes a change of the backlog to the log, and continues with next if it has been applied.
func (d *headDrop) report(next func(), change string, args ...string) {
	d.log.logRecord(d.of, []cache.Key{d.engine.layout.Key(d.write.Name)}, func(ran bool) {
		if ran {
			next()
		} else {
			d.end("TRYAGAIN the log does not accept the change at the moment")
		}
	}, change, args...)
}

// end lets the delivery continue, and answers the client with an error, or with OK if fault is "".
func (d *headDrop) end(fault string) {
	d.of.dropping = false
	d.log.Deliver()
	d.reply(func(r *resp.Reply) {
		if fault == "" {
			r.OK()
		} else {
			r.Error(fault)
		}
	})
}
