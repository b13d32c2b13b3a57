package origins

import (
	"fmt"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/origin"
	"duva/resp"
)

// An origin may fail on one write as if it were down, for example with a timeout. Such a write holds up all later ones in its backlog.
// It becomes the first one there, because the stores shrink after failures: see origin.Sender. The operator can then drop it.

// writeID returns the id of a write in the backlog with a number in a log.
func writeID(log *Log, backlog int, u *origin.Owed) string {
	return fmt.Sprintf("%s-%d-%d", shardName(log.Number), backlog, u.Number)
}

// eachHead calls f with the first unsent write of each backlog that this node leads. The caller holds all shard actors.
func (n *Engine) eachHead(f func(id string, log *Log, b *backlog, u *origin.Owed)) {
	n.eachLed(func(s *Log) {
		for i, b := range s.backlogs.all {
			if u := b.First(); u != nil {
				f(writeID(s, i, u), s, b, u)
			}
		}
	})
}

// originUnsent: ORIGIN UNSENT. It lists the first write of each backlog.
func originUnsent(a *operator, _ Caller, call *cache.Call) {
	var all []string
	a.node.eachHead(func(id string, _ *Log, b *backlog, u *origin.Owed) {
		age := time.Duration(max(0, a.node.now()-u.At)) * time.Millisecond
		text := fmt.Sprintf("%s  %s  written %v ago, %d more behind it", id, u.Name, age, b.Len()-1)
		switch {
		case a.node.receiver(b.pattern) == nil:
			text += ": the settings have no line " + b.pattern + " with write behind"
		case b.failure != nil:
			text += ": " + b.failure.Error()
		}
		all = append(all, text)
	})
	appendList(call.Reply, all)
}

// originDrop: ORIGIN DROP id. The write is a refused one, or the first one of its backlog.
func originDrop(a *operator, c Caller, call *cache.Call) {
	var d *headDrop
	a.node.eachHead(func(id string, s *Log, b *backlog, u *origin.Owed) {
		if id == string(call.Args[2]) {
			d = &headDrop{node: a.node, log: s, of: b, write: u}
		}
	})
	switch {
	case d == nil:
		changeRefused("dropped")(a, c, call)
	case d.of.dropping:
		call.Reply.Error("TRYAGAIN another ORIGIN DROP is under way for this backlog")
	default:
		d.of.dropping, d.reply = true, c.Later()
		d.log.after(0, d.setAside)
	}
}

// headDrop is an ORIGIN DROP of an unsent write. No further store of its backlog begins. When the present one has ended, the write is
// set aside like a refused one, and then forgotten. Each step is a turn of the log.
type headDrop struct {
	node  *Engine
	log   *Log
	of    *backlog
	write *origin.Owed
	reply func(func(*resp.Reply))
}

func (d *headDrop) setAside() {
	switch b := d.of; {
	case !d.log.Leads() || d.log.backlogs.find(b.pattern, b.piece) != b:
		d.end("TRYAGAIN the leader of the shard has changed")
	case b.First() == nil || b.First().Number != d.write.Number || b.arrived >= d.write.Number || b.refusal != nil:
		d.end("ORIGIN the origin has stored or refused the write meanwhile")
	case b.sender != nil && b.sender.Busy():
		d.log.after(unsentPeriod, d.setAside)
	default:
		number := strconv.FormatUint(d.write.Number, 10)
		d.report(func() { d.report(func() { d.end("") }, "dropped", number, "0") }, "refused", number, number, "an ORIGIN DROP has set it aside")
	}
}

// report writes a change of the backlog to the log, and continues with next if it has been applied.
func (d *headDrop) report(next func(), change string, args ...string) {
	d.node.report(d.log, d.of, []cache.Key{d.node.layout.Key(d.write.Name)}, func(ran bool) {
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
	d.node.deliver(d.log)
	d.reply(func(r *resp.Reply) {
		if fault == "" {
			r.OK()
		} else {
			r.Error(fault)
		}
	})
}
