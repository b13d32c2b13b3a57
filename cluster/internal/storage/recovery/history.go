package recovery

import (
	"cmp"
	"fmt"
	"slices"

	"duva/cache"
	"duva/cluster/internal/storage/crashloop"
	"duva/cluster/node"
	"duva/persist"
	"duva/raft"
)

const metaGroup persist.Group = 0

// position is a place in the log of a shard. A child has a higher number than its parent, and continues its log.
type position struct {
	shard       int
	term, index uint64
}

func (p position) compare(q position) int {
	return cmp.Or(cmp.Compare(p.shard, q.shard), cmp.Compare(p.term, q.term), cmp.Compare(p.index, q.index))
}

// history is a series of a shard's entries without a gap (a persist.Strand), with their times. The directories may have
// several such series of each shard, of different ages. To choose among them, and to stop at --until, the planner needs
// to know where each ends, and when its writes happened.
type history struct {
	*persist.Strand
	dir    *directory
	node   raft.NodeID
	shard  int
	config raft.Configuration // at its end; zero: not known
	bases  []base

	cut        step         // see cut.go; it may be in another history of the shard or an ancestor; zero: none
	previous   position     // of the last entry that add has taken
	stop       position     // of the last entry that --until allows
	refused    uint64       // the index of the write after it; 0: there is none
	firstWrite cache.Millis // the earliest time; 0: the strand has no write
	lastWrite  cache.Millis // the last time, likewise
	early      bool         // a write is older than --until, and so are all before the strand
}

// base is a snapshot at which a route can begin. The zero value stands for no snapshot.
type base struct {
	persist.Snapshot
	latest cache.Millis // it has no later write
}

// step is an entry without its data.
type step struct {
	term, index uint64
	time        cache.Millis // 0: it has no commands
	harmful     bool         // it has a flush, or a start has died at it
	scripted    bool         // it has a script, which may flush
}

func (h *history) end() position { return position{h.shard, h.LastTerm, h.Hard.Last} }

// add takes the next entry. Many entries can share a millisecond, so in that of until all count up to one that may be
// the reason for it. An earlier time after a later one means that a clock was ahead, and the entries before it count
// again, but only before the cut.
func (h *history) add(s step, until cache.Millis) {
	at := s.time
	if at != 0 && h.reachesCut(s.index) {
		at = max(at, h.cut.time)
	}
	if at != 0 && at < until || h.setsClockBackToCut(s, until) {
		h.early, h.refused, h.stop = true, 0, h.previous
	}
	if at > until || at == until && (s.harmful || s.scripted) {
		h.refused = cmp.Or(h.refused, s.index)
	}
	h.previous = position{h.shard, s.term, s.index}
	if h.refused == 0 {
		h.stop = h.previous
	}
	if at == 0 {
		return
	}
	h.firstWrite, h.lastWrite = min(cmp.Or(h.firstWrite, never), s.time), s.time
	for i := range h.bases {
		if b := &h.bases[i]; s.index <= b.Index || at < b.latest {
			b.latest = at
		}
	}
}

// histories returns the histories by shard. They have not taken their entries yet.
func (r *recovery) histories() map[int][]*history {
	all := map[int][]*history{}
	for _, d := range r.dirs {
		for _, s := range d.archive.Strands {
			if s.Group != metaGroup {
				h := newHistory(d, s)
				all[h.shard] = append(all[h.shard], h)
			}
		}
	}
	return all
}

func newHistory(d *directory, s *persist.Strand) *history {
	h := &history{Strand: s, dir: d, node: d.archive.Identity.Node, shard: int(s.Group) - 1}
	if d.archive.Identity.Shards == 0 {
		h.shard = node.Whole
	}
	if config, err := raft.ParseConfiguration(s.Config); err == nil {
		h.config = config
	}
	for _, snapshot := range s.Snapshots {
		h.bases = append(h.bases, base{snapshot, d.timeOf(snapshot.Name)})
	}
	return h
}

// readEntries passes the entries of a history to take.
func (r *recovery) readEntries(h *history, take func(step)) {
	err := h.Read(h.From.Index, h.Hard.Last, func(entries []persist.Entry) error {
		for _, e := range entries {
			s := step{term: e.Term, index: e.Index}
			if e.Kind == persist.Command {
				outline := node.OutlineOf(e.Data)
				s.time, s.scripted = outline.Time, outline.Scripted
				s.harmful = outline.Flushes || r.isSuspect(h.shard, e.Index)
				if outline.Flushes {
					r.flushes = append(r.flushes, s.time)
				}
			}
			take(s)
		}
		r.progress.show(func() string { return fmt.Sprintf("entry %d of %d", entries[0].Index, h.Hard.Last) })
		return nil
	})
	if err != nil {
		r.problem("%s has a damaged file: %v", h.dir.path, err)
	}
}

// isSuspect reports whether a start of any node has died at an entry.
func (r *recovery) isSuspect(shard int, index uint64) bool {
	names := func(n crashloop.Note) bool { return n.Shard == shard && n.Index == index }
	return slices.ContainsFunc(r.dirs, func(d *directory) bool { return slices.ContainsFunc(d.suspects, names) })
}
