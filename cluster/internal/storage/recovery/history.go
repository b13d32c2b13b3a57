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

	stop       position     // of the last entry that --until allows
	refused    uint64       // the index of the write after it; 0: there is none
	firstWrite cache.Millis // 0: the strand has none
	lastWrite  cache.Millis // likewise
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
	harmful     bool         // it may be the reason for --until
}

func (h *history) end() position { return position{h.shard, h.LastTerm, h.Hard.Last} }

// add takes the next entry. Many entries can share a millisecond, so in that of until all count up to a harmful one.
// An earlier time after a later one means that a clock was ahead, and the entries before it count again.
func (h *history) add(s step, until cache.Millis) {
	switch {
	case s.time == 0:
	case s.time < until:
		h.early, h.refused = true, 0
	case s.time > until || s.harmful:
		h.refused = cmp.Or(h.refused, s.index)
	}
	if h.refused == 0 {
		h.stop = position{h.shard, s.term, s.index}
	}
	if s.time == 0 {
		return
	}
	h.firstWrite, h.lastWrite = cmp.Or(h.firstWrite, s.time), s.time
	for i := range h.bases {
		if b := &h.bases[i]; s.index <= b.Index || s.time < b.latest {
			b.latest = s.time
		}
	}
}

// readHistories reads the entries of all shards, and returns the histories by shard.
func (r *recovery) readHistories() map[int][]*history {
	all := map[int][]*history{}
	for _, d := range r.dirs {
		r.progress.begin("reading the logs in " + d.path)
		for _, s := range d.archive.Strands {
			if s.Group == metaGroup {
				continue
			}
			h := newHistory(d, s)
			if err := r.readEntries(h); err != nil {
				r.problem("%s has a damaged file: %v", d.path, err)
			}
			all[h.shard] = append(all[h.shard], h)
		}
	}
	return all
}

func newHistory(d *directory, s *persist.Strand) *history {
	h := &history{Strand: s, dir: d, node: d.archive.Identity.Node, shard: int(s.Group) - 1}
	if d.archive.Identity.Shards == 0 {
		h.shard = node.Whole
	}
	h.stop = position{h.shard, s.From.Term, s.From.Index}
	if config, err := raft.ParseConfiguration(s.Config); err == nil {
		h.config = config
	}
	for _, snapshot := range s.Snapshots {
		h.bases = append(h.bases, base{snapshot, d.timeOf(snapshot.Name)})
	}
	return h
}

func (r *recovery) readEntries(h *history) error {
	return h.Read(h.From.Index, h.Hard.Last, func(entries []persist.Entry) error {
		for _, e := range entries {
			s := step{term: e.Term, index: e.Index}
			if e.Kind == persist.Command {
				outline := node.OutlineOf(e.Data)
				s.time, s.harmful = outline.Time, outline.Flushes || outline.Scripted || r.isSuspect(h.shard, e.Index)
				if outline.Flushes {
					r.flushes = append(r.flushes, s.time)
				}
			}
			h.add(s, r.until)
		}
		r.progress.show(func() string { return fmt.Sprintf("entry %d of %d", entries[0].Index, h.Hard.Last) })
		return nil
	})
}

// isSuspect reports whether a start of any node has died at an entry.
func (r *recovery) isSuspect(shard int, index uint64) bool {
	names := func(n crashloop.Note) bool { return n.Shard == shard && n.Index == index }
	return slices.ContainsFunc(r.dirs, func(d *directory) bool { return slices.ContainsFunc(d.suspects, names) })
}
