package session

import (
	"bytes"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/internal/command/trait"
	"duva/resp"
)

// maxTours limits the attempts of an eachLeader. Then its command fails with errLeadersMove.
const maxTours = 4

const errLeadersMove = "TRYAGAIN leaders have changed or do not answer, so the command may have missed some shards: " +
	"send it again"

// eachLeader runs an ORIGIN command, which concerns the shards that a node leads, on all leaders. It adds up numbers
// and unites lists.
//
// A shard whose leader changes meanwhile could be missed by both. So a read of each shard before and after the command
// confirms its leader, and the tour begins again if they differ. For leader A of shards 0 and 2, and B of shard 1:
//
//	find 0, find 1, find 2, run at A, confirm 0, confirm 2, run at B, confirm 1
//
// The reads also wait for an election, and a dead node that leads nothing is not needed. One part for each shard would
// need no such reads, but ORIGIN FILL would list the whole origin for each.
type eachLeader struct {
	division *division
	began    int64  // in microseconds since the epoch
	micros   *int64 // the time of the session's last round

	tours   int
	planned cache.Layout // of the present tour; zero: another one must begin
	stops   []stop       // that are left of it
	result  resp.Value
}

// stop is one part of a tour.
type stop struct {
	kind   stopKind
	shard  int
	leader string // "": this node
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
			e.division.fault = errLeadersMove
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
		if !e.namesWrite() || bytes.HasPrefix(d.args[2], append(number(shard), '-')) {
			e.stops = append(e.stops, stop{kind: findLeader, shard: shard})
		}
	}
	if e.stops == nil { // this node has the error for an unknown id
		e.stops = []stop{{kind: runAtLeader}}
	}
}

// namesWrite reports whether the command has the id of one write, which begins with its shard. Such a command fails at
// any other node than the leader, and must not run twice.
func (e *eachLeader) namesWrite() bool { return e.division.cmd.Has(trait.NamesWrite) }

// command returns the command for the next leader. All leaders share the timeout of ORIGIN WAIT or SYNC.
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
	case failed && e.namesWrite():
		e.division.fault = "UNKNOWN the outcome of this command is not known: " + string(reply.Text)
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

// leaderOf returns the node that has just answered the read of a shard.
func (e *eachLeader) leaderOf(shard int) string {
	if route := &e.division.routes.Shards[shard]; !route.Led {
		return route.Peer
	}
	return ""
}

// visit adds the leader of a shard to the tour.
func (e *eachLeader) visit(leader string, shard int) {
	run := stop{kind: runAtLeader, leader: leader}
	if !slices.Contains(e.stops, run) {
		e.stops = append(e.stops, run)
	}
	if !e.namesWrite() {
		e.stops = slices.Insert(e.stops, slices.Index(e.stops, run)+1, stop{confirmLeader, shard, leader})
	}
}

func (e *eachLeader) join(to *resp.Reply) { to.Value(e.result) }
