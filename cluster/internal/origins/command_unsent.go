package origins

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/command/trait"
	"duva/cluster/origin"
	"duva/resp"
)

// eachLed calls f for each log that this node leads. The caller holds all shard actors.
func (n *Engine) eachLed(f func(*Log)) {
	for _, s := range n.server.Logs() {
		if s.ours() || s.port.AwaitsLead() {
			f(s)
		}
	}
}

// countBacklogs publishes how many writes each origin does not have yet. The caller holds all shard actors.
func (n *Engine) countBacklogs() {
	n.PublishBacklogs(n.server.Report())
}

// auxUnsent is the name of a field in a dump with the number of writes that only the log had.
const auxUnsent = "duva-unsent"

// unsentAtDump returns the value for auxUnsent. The caller holds all shard actors.
func (n *Engine) unsentAtDump() (writes int) {
	for _, s := range n.server.Logs() {
		for _, b := range s.backlogs.all {
			writes += b.Len()
		}
	}
	return writes
}

// logLostWrites reports the auxUnsent of a dump that has taken the place of its log; "": it has none.
func (n *Engine) logLostWrites(writes string) {
	if writes != "" {
		n.logger.Error("the dump lacks writes that their origins did not have yet; unless they were sent later, "+
			"start with the old log and send ORIGIN WAIT", "writes", writes)
	}
}

// unsentWait is an ORIGIN WAIT. It looks at the backlogs again and again.
type unsentWait struct {
	node   *Engine
	until  time.Duration
	marks  []backlogMark
	unread []*Log // logs that were being replaced by a snapshot when the command began; they have no marks yet
	reply  func(func(*resp.Reply))
}

// backlogMark is the newest write in a backlog when the command began. A snapshot may replace the backlog meanwhile.
type backlogMark struct {
	log     *Log
	pattern string
	piece   int
	last    uint64
}

const unsentPeriod = 10 * time.Millisecond // between two looks

// originWait: ORIGIN WAIT milliseconds. It waits until the origins have all writes up to now, and returns the number of those that are
// missing. Refused writes are missing, too, but it does not wait for them. It also counts the writes of shards that other nodes lead,
// because a shard may have no leader at the moment.
func originWait(a *operator, c Caller, call *cache.Call) {
	limit, ok := timeout(call, call.Args[2])
	if !ok {
		return
	}
	if limit == 0 {
		limit = longestPause
	}
	w := &unsentWait{node: a.node, until: a.node.sys.Elapsed() + limit, unread: slices.Clone(a.node.server.Logs())}
	if a.node.sharded() && (c.Session().Relays() || c.Session().Divided()) { // the numbers of all leaders are added up
		w.unread = nil
		a.node.eachLed(func(s *Log) { w.unread = append(w.unread, s) })
	}
	if unsent, refused := w.missing(); unsent == 0 {
		call.Reply.Int(int64(refused))
		return
	}
	w.reply = c.Later()
	w.later()
}

func (w *unsentWait) later() {
	new(actor.Hold).StartAfter(w.node.sys, unsentPeriod, w.look, w.node.shardTokens()...)
}

// missing returns the numbers of the writes that have not arrived: those that still may, and those that wait for ORIGIN RETRY or DROP.
func (w *unsentWait) missing() (unsent, refused int) {
	w.followSplits()
	w.unread = slices.DeleteFunc(w.unread, func(s *Log) bool {
		if s.Suspended {
			return false
		}
		for _, b := range s.backlogs.all {
			w.marks = append(w.marks, backlogMark{s, b.pattern, b.piece, b.Last})
		}
		return true
	})
	unsent = len(w.unread)
	for _, m := range w.marks {
		if b := m.log.backlogs.find(m.pattern, m.piece); b != nil {
			unsent, refused = unsent+b.Until(m.last), refused+len(b.Refused())
		} else if m.log.Suspended {
			unsent++ // the snapshot is being read
		}
	}
	return unsent, refused
}

// followSplits replaces the logs of shards that have split by their heirs, in which the writes keep their numbers.
func (w *unsentWait) followSplits() {
	unread, marks := w.unread, w.marks
	w.unread, w.marks = nil, nil
	for _, s := range unread {
		w.unread = append(w.unread, w.node.heirs(s)...)
	}
	for _, m := range marks {
		for _, s := range w.node.heirs(m.log) {
			w.marks = append(w.marks, backlogMark{s, m.pattern, m.piece, m.last})
		}
	}
}

func (w *unsentWait) look() {
	unsent, refused := w.missing()
	if unsent > 0 && w.node.sys.Elapsed() < w.until {
		w.later()
		return
	}
	w.reply(func(r *resp.Reply) { r.Int(int64(unsent + refused)) })
}

// originRefused: ORIGIN REFUSED. It lists the writes that origins have refused, with their ids.
func originRefused(a *operator, _ Caller, call *cache.Call) {
	var all []string
	a.node.eachLed(func(s *Log) {
		for i, b := range s.backlogs.all {
			for _, u := range b.Refused() {
				all = append(all, fmt.Sprintf("%s  %s  %s", writeID(s, i, u), u.Name, u.Reason))
			}
		}
	})
	appendList(call.Reply, all)
}

// findRefused returns the place of a refused write, whose id is that of ORIGIN REFUSED.
func (n *Engine) findRefused(id string) (in *Log, of *backlog, write *origin.Owed) {
	parts := strings.Split(id, "-")
	if len(parts) != 3 {
		return nil, nil, nil
	}
	n.eachLed(func(s *Log) {
		i, err := strconv.Atoi(parts[1])
		if shardName(s.Number) != parts[0] || err != nil || i < 0 || i >= len(s.backlogs.all) {
			return
		}
		for _, u := range s.backlogs.all[i].Refused() {
			if strconv.FormatUint(u.Number, 10) == parts[2] {
				in, of, write = s, s.backlogs.all[i], u
			}
		}
	})
	return in, of, write
}

const errOvertaken = "ORIGIN refused: the key has a newer write, which this one would overwrite; use ORIGIN DROP, and write the value again if you want it"

// changeRefused returns the function of ORIGIN RETRY or DROP. change is that of a backlogRow.
func changeRefused(change string) func(*operator, Caller, *cache.Call) {
	return func(a *operator, c Caller, call *cache.Call) {
		s, b, u := a.node.findRefused(string(call.Args[2]))
		if u == nil {
			call.Reply.Error("ERR no such refused write on this node: see ORIGIN REFUSED")
			return
		}
		if change == "retried" && a.node.receiver(b.pattern) == nil {
			call.Reply.Error("ORIGIN the settings of this node have no line " + b.pattern + " with write behind, so the write stays refused")
			return
		}
		if change == "retried" && !b.CanRetry(u) {
			call.Reply.Error(errOvertaken)
			return
		}
		reply, checks := c.Later(), "0"
		if change == "retried" && a.node.level() >= markedLevel { // a client's write may enter the log first
			checks = "1"
		}
		a.node.report(s, b, []cache.Key{a.node.layout.Key(u.Name)}, func(ran bool) {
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

// unsentCommands are the subcommands of ORIGIN for the option `write behind`.
var unsentCommands = []command{
	{run: originWait, shards: true, Command: cache.Command{Name: "origin|wait", Flags: cache.Admin | cache.NoScript, Complexity: "O(1)", Traits: trait.AllShards | trait.OnOrigins | trait.AwaitsOrigin | trait.TakesTimeout,
		Summary: "Waits until the origins have all writes up to now, and returns the number of missing ones, including refused ones.", Syntax: "milliseconds:integer"}},
	{run: originRefused, shards: true, Command: cache.Command{Name: "origin|refused", Flags: cache.Admin, Complexity: "O(N) where N is the number of refused writes",
		Traits:  trait.AllShards | trait.OnOrigins,
		Summary: "Returns the writes that origins have refused after the clients had their replies."}},
	{run: changeRefused("retried"), shards: true, Command: cache.Command{Name: "origin|retry", Flags: cache.Admin | cache.NoScript, Complexity: "O(1)",
		Traits:  trait.AllShards | trait.Audited | trait.OnOrigins | trait.NamesWrite,
		Summary: "Sends a refused write to its origin again.", Syntax: "id:string"}},
	{run: originDrop, shards: true, Command: cache.Command{Name: "origin|drop", Flags: cache.Admin | cache.NoScript, Complexity: "O(1)",
		Traits:  trait.AllShards | trait.Audited | trait.OnOrigins | trait.NamesWrite,
		Summary: "Forgets a refused write, or one that ORIGIN UNSENT lists.", Syntax: "id:string"}},
	{run: originUnsent, shards: true, Command: cache.Command{Name: "origin|unsent", Flags: cache.Admin, Complexity: "O(N) where N is the number of shards",
		Traits:  trait.AllShards | trait.OnOrigins,
		Summary: "Returns the first write of each backlog, and the reason why its origin does not have it yet."}},
}
