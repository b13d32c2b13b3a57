package recovery

import (
	"cmp"
	"fmt"
	"slices"

	"duva/cache"
	"duva/cluster/node"
	"duva/cluster/recovery/crashloop"
	"duva/persist"
	"duva/raft"
)

const metaGroup persist.Group = 0

// position is a position in a shard's log. Positions are ordered by shard first, because a child shard continues its
// parent's log after a split, and has a higher number.
type position struct {
	shard       int
	term, index uint64
}

func (p position) compare(q position) int {
	return cmp.Or(cmp.Compare(p.shard, q.shard), cmp.Compare(p.term, q.term), cmp.Compare(p.index, q.index))
}

// history is a contiguous run of a shard's entries (a persist.Strand), together with their times. The directories may
// hold several histories of each shard, of different ages. To choose among them and to stop at --until, the planner
// needs to know where each one ends and when its writes happened.
type history struct {
	*persist.Strand
	dir    *directory
	node   raft.NodeID
	shard  int
	config raft.Configuration // the configuration at its end; zero if unknown
	bases  []base

	cut           step         // the flush that --until refers to, possibly in another history; zero if none (cut.go)
	previous      position     // the last entry passed to add
	stop          position     // the last entry that --until allows
	firstExcluded uint64       // the index of the first write that --until excludes; 0 if none
	firstWrite    cache.Millis // the time of the earliest write; 0 if the strand has none
	lastWrite     cache.Millis // the time of the last write; 0 if the strand has none
	early         bool         // some write is older than --until, so everything before the strand is too
}

// base is a snapshot from which a shard can be rebuilt. The zero value means no snapshot.
type base struct {
	persist.Snapshot
	latest cache.Millis // the snapshot contains no write later than this
}

// step is an entry without its data.
type step struct {
	term, index  uint64
	time         cache.Millis // 0 if the entry has no commands
	flushOrCrash bool         // the entry contains a flush, or a startup died while applying it
	scripted     bool         // the entry contains a script, which might flush
}

func (h *history) end() position { return position{h.shard, h.LastTerm, h.Hard.Last} }

// add processes the next entry, and advances h.stop unless --until excludes the entry.
//
// Many entries can share a millisecond, so those at exactly --until are kept, up to the first flush, script or crash.
// If an entry older than --until follows newer ones and precedes h.cut, a clock was ahead, so the entries excluded so
// far are included again.
func (h *history) add(s step, until cache.Millis) {
	at := s.time
	if at != 0 && h.reachesCut(s.index) {
		at = max(at, h.cut.time)
	}
	if at != 0 && at < until || h.setsClockBackToCut(s, until) {
		h.early, h.firstExcluded, h.stop = true, 0, h.previous
	}
	if at > until || at == until && (s.flushOrCrash || s.scripted) {
		h.firstExcluded = cmp.Or(h.firstExcluded, s.index)
	}
	h.previous = position{h.shard, s.term, s.index}
	if h.firstExcluded == 0 {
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

// histories returns the histories by shard. Their entries have not been read yet.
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

// readEntries calls take for each entry in a history.
func (r *recovery) readEntries(h *history, take func(step)) {
	err := h.Read(h.From.Index, h.Hard.Last, func(entries []persist.Entry) error {
		for _, e := range entries {
			s := step{term: e.Term, index: e.Index}
			if e.Kind == persist.Command {
				outline := node.OutlineOf(e.Data)
				s.time, s.scripted = outline.Time, outline.Scripted
				s.flushOrCrash = outline.Flushes || r.isSuspect(h.shard, e.Index)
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

// isSuspect reports whether any node died during startup while applying an entry.
func (r *recovery) isSuspect(shard int, index uint64) bool {
	names := func(n crashloop.Note) bool { return n.Shard == shard && n.Index == index }
	return slices.ContainsFunc(r.dirs, func(d *directory) bool { return slices.ContainsFunc(d.suspects, names) })
}
