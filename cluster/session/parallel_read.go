package session

import (
	"bytes"
	"slices"

	"duva/cache"
	"duva/cluster/internal/level"
	"duva/resp"
)

// A forwarded pipeline keeps its order, so each change of shard costs a round trip. Consecutive reads avoid that with a
// glance, which is a division with two waves:
//
//  1. Each shard gives a stamp, and runs its reads.
//  2. When all have answered, each shard says which of the keys are the same as at its stamp: see cache/stamps.go.
//
// All values of unchanged keys existed at the instant between the waves, so nobody can tell in which order they were
// read. The client gets the replies before the first read that may be outdated or has failed. The others run again.
//
// The session finds the reads by admitting them to a round, which it takes back before it runs.

// Limits of a glance.
const (
	glanceReads   = 1000
	glanceBytes   = 1 << 20 // of the replies; it drops the later ones
	glanceChanges = 3       // reads with fewer changes of shard run in their order, which is as fast
)

// glance has some reads at the beginning of takenBack.calls.
type glance struct {
	reads  []glanced // that may still be valid
	shards []glancedShard
	parts  [][][]byte // of the present wave
	done   int        // number of those that have replied
	second bool       // the wave
}

type glanced struct {
	cmd   *cache.Command
	args  [][]byte
	shard int // place in glance.shards
	reply []byte
}

type glancedShard struct {
	number   int
	question [][]byte // for the second wave; nil: the shard has given no stamp
	readers  []int    // for each key of the question, the place of its read
}

// glances reports whether a command may be part of a glance. cmd may be nil.
func (s *Session) glances(cmd *cache.Command, args [][]byte) bool {
	if cmd == nil || cmd != s.shared.Table.Lookup(args[0]) || cmd.Sub != nil || !cmd.AllowsArity(len(args)) {
		return false // that includes scripts, and OBJECT, which would notice later reads
	}
	keys, _ := cmd.CountKeys(args)
	reads := cmd.Flags&cache.ReadOnly != 0 && s.shared.traits[cmd.ID]&acts == 0 && !cmd.Blocks(args)
	return reads && cmd.Scope == cache.ScopeKeys && keys > 0 && !spansSlots(cmd, args) && s.allows(cmd, args)
}

// joinsGlance reports whether a command may join a round for another shard, because the round will become a glance.
func (s *Session) joinsGlance(r *Round, cmd *cache.Command, args [][]byte) bool {
	plain := s.taken == nil && s.audit == nil && s.tracking == 0 && !s.readOnly && !r.silence
	if !r.glances && plain && s.shared.SharesTrips && r.routes.Level >= level.Stamps && s.glances(cmd, args) {
		r.glances = !slices.ContainsFunc(r.calls, func(c call) bool { return c.by == own || !s.glances(c.Cmd, c.Args) })
	}
	return r.glances
}

// beginGlance begins a glance at the next commands that were taken back, and reports whether one is worthwhile.
func (s *Session) beginGlance(to *Routes) bool {
	t := s.taken
	if t.glance == 0 || len(t.calls) == 0 || t.calls[0].ran() || to == nil {
		return false
	}
	g, changes := new(glance), 0
	for i, c := range t.calls[:min(t.glance, len(t.calls))] {
		if c.ran() {
			break
		}
		cmd := s.shared.Table.Lookup(c.args[0])
		if !s.allows(cmd, c.args) {
			break
		}
		g.reads = append(g.reads, glanced{cmd: cmd, args: c.args, shard: g.placeOf(ShardOf(to.Layout, cmd, c.args))})
		if i > 0 && g.reads[i].shard != g.reads[i-1].shard {
			changes++
		}
	}
	if t.glance = 0; changes < glanceChanges {
		return false
	}
	for _, read := range g.reads {
		g.parts = append(g.parts, read.args)
	}
	s.division, s.held = &division{glance: g, forwards: true}, g.beside(0)
	return true
}

// placeOf returns the place of a shard. A new one is asked for its stamp.
func (g *glance) placeOf(shard int) int {
	if i := slices.IndexFunc(g.shards, func(sh glancedShard) bool { return sh.number == shard }); i >= 0 {
		return i
	}
	g.shards = append(g.shards, glancedShard{number: shard})
	g.parts = append(g.parts, [][]byte{[]byte("shardstamp"), number(shard)})
	return len(g.shards) - 1
}

// Glancing reports whether the parts of the present round include reads that the client has sent.
func (s *Session) Glancing() bool { return s.division != nil && s.division.glance != nil }

// emitGlance is the end of EmitPart for a glance. It gives up the rest of a round whose replies are too long.
func (s *Session) emitGlance(r *Round, more bool) bool {
	d, g := s.division, s.division.glance
	if more && d.fault == "" && d.bytes <= glanceBytes {
		return true
	}
	for range r.calls {
		var scanner resp.Scanner
		n, complete, _ := scanner.Scan(d.reply)
		if !complete {
			g.giveUpWave()
			break
		}
		g.take(d.reply[:n:n])
		d.reply = d.reply[n:]
	}
	if d.bytes > glanceBytes {
		g.giveUpWave()
	}
	d.reply, d.fault = nil, ""
	if g.done == len(g.parts) && !g.second {
		g.ask()
		d.bytes = 0
	}
	if g.done < len(g.parts) {
		s.held = g.beside(0)
		return false
	}
	for i, read := range g.reads {
		s.taken.calls[i].cmd, s.taken.calls[i].reply = read.cmd, read.reply
	}
	s.division, s.taken.glance = nil, 2*len(g.reads) // so the reads in vain are in proportion to the others
	return false
}

// take takes the reply to the next part.
func (g *glance) take(reply []byte) {
	i := g.done
	g.done++
	if read := i - len(g.shards); read >= 0 {
		if reply[0] == '-' && !bytes.HasPrefix(reply, []byte("-WRONGTYPE")) {
			g.keep(read)
		} else if read < len(g.reads) {
			g.reads[read].reply = reply
		}
		return
	}
	value, _, _ := resp.Decode(reply)
	switch sh := &g.shards[i]; {
	case g.second && int(value.Int) < len(sh.readers): // an error counts as 0
		g.keep(sh.readers[value.Int])
	case !g.second && value.Kind != resp.KindError:
		sh.question = [][]byte{[]byte("shardsame"), number(sh.number)}
		for _, word := range value.List {
			sh.question = append(sh.question, word.Text)
		}
	}
}

// keep gives up all reads but the first n.
func (g *glance) keep(n int) { g.reads = g.reads[:min(n, len(g.reads))] }

// giveUpWave ends a wave whose remaining replies will not come.
func (g *glance) giveUpWave() {
	if g.done < len(g.parts) {
		g.keep(max(0, g.done-len(g.shards)))
		g.done = len(g.parts)
	}
}

// ask plans the second wave.
func (g *glance) ask() {
	for i, read := range g.reads {
		sh := &g.shards[read.shard]
		if sh.question == nil {
			g.keep(i)
			break
		}
		keys, _ := read.cmd.CountKeys(read.args)
		for k := range keys {
			sh.question, sh.readers = append(sh.question, read.args[read.cmd.KeyAt(read.args, k)]), append(sh.readers, i)
		}
	}
	g.shards = slices.DeleteFunc(g.shards, func(sh glancedShard) bool { return sh.readers == nil })
	g.parts, g.done, g.second = nil, 0, true
	for _, sh := range g.shards {
		g.parts = append(g.parts, sh.question)
	}
}

func (g *glance) beside(i int) [][]byte {
	if g.done+i == len(g.parts) {
		return nil
	}
	return g.parts[g.done+i]
}
