package session

import (
	"bytes"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/session/trait"
	"duva/resp"
)

// maxTours limits the attempts that eachLeader makes. After that, the command fails with errLeadersMove.
const maxTours = 4

const errLeadersMove = "TRYAGAIN leaders have changed or do not answer, so the command may have missed some shards: " +
	"send it again"

// eachLeader runs an ORIGIN command on every leader, because such a command affects only the shards that a node leads.
// It sums numbers and concatenates lists. One pass over the leaders is called a tour.
//
// If a shard's leader changes during a tour, both the old and the new leader could miss that shard. So each shard is
// read before and after the command to identify its leader, and the tour restarts if the two differ. If A leads shards
// 0 and 2, and B leads shard 1, the tour is:
//
//	find 0, find 1, find 2, run at A, confirm 2, confirm 0, run at B, confirm 1
//
// The reads also wait for any election, and a dead node that leads no shard is never contacted. Sending one part per
// shard would make the reads unnecessary, but ORIGIN FILL would then list the whole origin once per shard.
type eachLeader struct {
	division *division
	began    int64  // start time in Unix microseconds
	micros   *int64 // points to the time of the session's latest round

	tours   int
	planned cache.Layout // layout of the current tour; zero forces a new tour
	stops   []stop       // the remaining steps of the current tour
	result  resp.Value
}

// stop is one step of a tour.
type stop struct {
	kind   stopKind
	shard  int
	leader string // "" for this node
}

type stopKind uint8

const (
	findLeader stopKind = iota
	runAtLeader
	confirmLeader
)

func (e *eachLeader) next() ([][]byte, string) {
	if e.tours > 0 && len(e.stops) == 0 {
		return nil, ""
	}
	if e.planned != e.division.layout {
		if e.tours == maxTours {
			e.division.errText = errLeadersMove
			return nil, ""
		}
		e.beginTour()
	}
	at := e.stops[0]
	if at.kind == runAtLeader {
		return e.command(), at.leader
	}
	return [][]byte{[]byte("shardsize"), number(at.shard)}, ""
}

func (e *eachLeader) beginTour() {
	d := e.division
	e.tours++
	e.planned, e.stops = d.layout, nil
	if !d.cmd.Has(trait.CountsOnce) {
		e.result = resp.Value{}
	}
	for _, shard := range d.layout.Present() {
		if !e.takesWriteID() || bytes.HasPrefix(d.args[2], append(number(shard), '-')) {
			e.stops = append(e.stops, stop{kind: findLeader, shard: shard})
		}
	}
	if e.stops == nil { // unknown write ID, so let this node produce the error
		e.stops = []stop{{kind: runAtLeader}}
	}
}

// takesWriteID reports whether the command takes the ID of a single write, which starts with its shard number. Such a
// command fails on any node but the leader, and must not run twice.
func (e *eachLeader) takesWriteID() bool { return e.division.cmd.Has(trait.NamesWrite) }

// command returns the command to send to the next leader. The timeout of ORIGIN WAIT or SYNC covers all leaders
// together, so it is reduced by the time already spent.
func (e *eachLeader) command() [][]byte {
	args := e.division.args
	millis, ok := cache.ParseInt(args[len(args)-1])
	if !e.division.cmd.Has(trait.TakesTimeout) || !ok || millis <= 0 {
		return args
	}
	spent := max(0, *e.micros-e.began) / 1000
	return [][]byte{args[0], args[1], strconv.AppendInt(nil, max(1, millis-spent), 10)}
}

func (e *eachLeader) add(reply resp.Value) {
	at, failed := e.stops[0], reply.Kind == resp.KindError
	switch {
	case failed && e.takesWriteID():
		e.division.errText = "UNKNOWN the outcome of this command is not known: " + string(reply.Text)
	case failed, at.kind == confirmLeader && e.leaderOf(at.shard) != at.leader:
		e.planned = cache.Layout{}
		return
	case at.kind == findLeader:
		e.visit(e.leaderOf(at.shard), at.shard)
	case at.kind == runAtLeader:
		reply.Int += e.result.Int
		reply.List = append(e.result.List, reply.List...)
		e.result = reply
	}
	e.stops = e.stops[1:]
}

// leaderOf returns the node that just answered the read of a shard, or "" for this node.
func (e *eachLeader) leaderOf(shard int) string {
	if route := &e.division.routes.Shards[shard]; !route.Led {
		return route.Peer
	}
	return ""
}

// visit adds a shard's leader to the tour.
func (e *eachLeader) visit(leader string, shard int) {
	run := stop{kind: runAtLeader, leader: leader}
	if !slices.Contains(e.stops, run) {
		e.stops = append(e.stops, run)
	}
	if !e.takesWriteID() {
		e.stops = slices.Insert(e.stops, slices.Index(e.stops, run)+1, stop{confirmLeader, shard, leader})
	}
}

func (e *eachLeader) join(to *resp.Reply) { to.Value(e.result) }
