package origincache

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/node/handler"
	"duva/cluster/origin"
	"duva/resp"
)

// unsentWait is a running ORIGIN WAIT, which an operator uses to make sure that all writes have reached the origins,
// for example before a shutdown. Clients may keep writing, so the backlogs may never be empty. The command therefore
// marks the newest write in each backlog, and polls until those writes have arrived.
type unsentWait struct {
	engine   *Engine
	until    time.Duration
	marks    []backlogMark
	unmarked []*Log // logs that have no marks yet, because they were installing a snapshot
	reply    func(func(*resp.Reply))
}

// backlogMark identifies the write that was newest in a backlog when the command started. It does not point to the
// backlog, which a snapshot may replace during the wait.
type backlogMark struct {
	log       *Log
	pattern   string
	partition int
	last      uint64
}

const unsentPeriod = 10 * time.Millisecond // polling interval

// originWait implements ORIGIN WAIT milliseconds. It waits until all earlier writes have reached the origins or the
// timeout expires, and replies with the number of writes that are still missing there. That number includes refused
// writes, although the command does not wait for them.
//
// The command normally covers all of this node's logs, even those that it does not lead. Otherwise it would miss the
// writes of a shard that currently has no leader.
func originWait(e *Engine, c Caller, call *cache.Call) {
	limit, ok := handler.ParseTimeout(call, call.Args[2])
	if !ok {
		return
	}
	if limit == 0 {
		limit = handler.LongestWait
	}
	w := &unsentWait{engine: e, until: e.sys.Elapsed() + limit, unmarked: slices.Clone(e.server.Logs())}
	// If the command was forwarded or divided, its sender adds up the counts from all leaders. So count only the shards
	// that this node leads.
	if e.sharded() && (c.Session().Relays() || c.Session().Divided()) {
		w.unmarked = nil
		e.eachLed(func(l *Log) { w.unmarked = append(w.unmarked, l) })
	}
	if unsent, refused := w.missing(); unsent == 0 {
		call.Reply.Int(int64(refused))
		return
	}
	w.reply = c.Later()
	w.later()
}

// later schedules the next poll.
func (w *unsentWait) later() {
	w.engine.server.HoldShards(unsentPeriod, w.poll)
}

// missing counts the writes that have not reached their origins. Unsent writes may still arrive, while refused ones are
// waiting for ORIGIN RETRY or DROP.
func (w *unsentWait) missing() (unsent, refused int) {
	w.followSplits()
	w.unmarked = slices.DeleteFunc(w.unmarked, func(l *Log) bool {
		if l.port.Installing() {
			return false
		}
		for _, b := range l.backlogs.all {
			w.marks = append(w.marks, backlogMark{l, b.pattern, b.partition, b.Last})
		}
		return true
	})
	unsent = len(w.unmarked)
	for _, m := range w.marks {
		if b := m.log.backlogs.find(m.pattern, m.partition); b != nil {
			unsent, refused = unsent+b.Until(m.last), refused+len(b.Refused())
		} else if m.log.port.Installing() {
			unsent++ // keep waiting until the snapshot has restored the backlog
		}
	}
	return unsent, refused
}

// followSplits replaces the logs of shards that have split with their descendants. Writes keep their numbers across a
// split.
func (w *unsentWait) followSplits() {
	unmarked, marks := w.unmarked, w.marks
	w.unmarked, w.marks = nil, nil
	for _, l := range unmarked {
		w.unmarked = append(w.unmarked, l.descendants()...)
	}
	for _, m := range marks {
		for _, l := range m.log.descendants() {
			w.marks = append(w.marks, backlogMark{l, m.pattern, m.partition, m.last})
		}
	}
}

// poll replies to the client if no writes are unsent or the timeout has expired. The caller holds all shard actors.
func (w *unsentWait) poll() {
	unsent, refused := w.missing()
	if unsent > 0 && w.engine.sys.Elapsed() < w.until {
		w.later()
		return
	}
	w.reply(func(r *resp.Reply) { r.Int(int64(unsent + refused)) })
}

// originRefused implements ORIGIN REFUSED, which lists the refused writes with their IDs.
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

// findRefused looks up a refused write in the logs that this node leads, by the ID that ORIGIN REFUSED shows. The
// results are nil if there is no such write.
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

// changeRefused returns the handler for ORIGIN RETRY or DROP. change is "retried" or "dropped"; see recordCommand.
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
		// Have the replicas check the retry again, because a client's write may enter the log before the record.
		if change == "retried" {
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

// A single write can make an origin fail as if it were down, for example by causing a timeout. Such a write is retried
// rather than refused, so it blocks all later writes in its backlog. After repeated failures, origin.Sender sends
// smaller stores, so the earlier writes get through and the failing one becomes the first in the backlog. The operator
// can then find it with ORIGIN UNSENT and remove it with ORIGIN DROP.

// writeID returns the ID under which a write is shown to clients. backlog is an index into the log's backlogs.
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

// originUnsent implements ORIGIN UNSENT, which lists the first write of each backlog.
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

// originDrop implements ORIGIN DROP id. The write must be a refused one, or the first in its backlog.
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

// headDrop is a running ORIGIN DROP of an unsent write. It stops the backlog from starting new stores and waits for the
// current one to finish. Then it sets the write aside as if it had been refused, and discards it. Each step runs on the
// log's actor.
type headDrop struct {
	engine *Engine
	log    *Log
	of     *backlog
	write  *origin.Owed
	reply  func(func(*resp.Reply))
}

// setAside logs the write as refused, and then as dropped. It reschedules itself while a store is in flight.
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

// report writes a backlog record to the log, and calls next if the record is applied.
func (d *headDrop) report(next func(), change string, args ...string) {
	d.log.logRecord(d.of, []cache.Key{d.engine.layout.Key(d.write.Name)}, func(ran bool) {
		if ran {
			next()
		} else {
			d.end("TRYAGAIN the log does not accept the change at the moment")
		}
	}, change, args...)
}

// end resumes delivery and replies to the client with errMsg, or with OK if errMsg is "".
func (d *headDrop) end(errMsg string) {
	d.of.dropping = false
	d.log.Deliver()
	d.reply(func(r *resp.Reply) {
		if errMsg == "" {
			r.OK()
		} else {
			r.Error(errMsg)
		}
	})
}
