package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"runtime/debug"

	"duva/cluster/level/downgrade"
	"duva/cluster/node"
	"duva/persist"
)

// maxDatabases is the maximum value of the databases setting.
const maxDatabases = 16384

// rebuilt is a shard in memory.
type rebuilt struct {
	*node.Offline
	row
	corrected bool // all damage to its snapshot was corrected
}

// recoverShard writes a shard using the first of its routes (a snapshot plus log entries) that works. It returns only
// output errors and downgrade.Error. Other failures go into the report.
func (r *recovery) recoverShard(p plan, out *output) error {
	for _, route := range p.routes {
		h := route.final().history
		shard, err := r.rebuildAsFarAsPossible(p, route)
		if newer, ok := errors.AsType[downgrade.Error](err); ok {
			return fmt.Errorf("slots %s in %s cannot be recovered: %w", p.slots, h.dir.path, newer)
		}
		if err != nil {
			r.problem("the replica of slots %s in %s is damaged: %v", p.slots, h.dir.path, err)
			continue
		}
		defer shard.Close()
		switch {
		case route.base.Damaged && !shard.corrected:
			r.problem("slots %s come from a damaged snapshot, so keys may be missing or wrong", p.slots)
		case route.behind:
			r.problem("slots %s may be missing writes, because their best replica is damaged or had not caught up",
				p.slots)
		case h.Halted != "":
			r.problem("slots %s come from a replica that had halted, and may be missing later writes: %s", p.slots,
				h.Halted)
		case p.stale:
			r.note("WARNING: slots %s may be stale: only %s has them, and that node had missed writes to other shards.",
				p.slots, h.dir.path)
		}
		r.rows = append(r.rows, shard.row)
		return out.include(shard.Dump, &r.progress)
	}
	r.problem("slots %s are missing: no directory has a usable replica; add --from for more nodes", p.slots)
	return nil
}

// rebuildAsFarAsPossible is like rebuild, but on failure retries with more databases, or stops before a failing entry.
func (r *recovery) rebuildAsFarAsPossible(p plan, route route) (*rebuilt, error) {
	shard, err := r.rebuild(p, route, r.shape)
	if err != nil && !r.databasesKnown {
		wide := r.shape
		wide.Databases = maxDatabases
		if shard, err := r.rebuild(p, route, wide); err == nil {
			r.note("The server had more than %d databases: set --databases on the new one.", r.shape.Databases)
			return shard, nil
		}
	}
	if fatal, ok := errors.AsType[*node.EntryError](err); ok {
		r.problem("slots %s are missing their last %d entries, because %v", p.slots, route.final().last-fatal.Index+
			1, err)
		return r.rebuild(p, route.upTo(fatal.Index-1), r.shape)
	}
	return shard, err
}

// rebuild replays a route.
func (r *recovery) rebuild(p plan, route route, shape node.Shape) (*rebuilt, error) {
	debug.FreeOSMemory() // release the previous shard's memory
	offline, err := node.NewOffline(shape, p.root)
	if err != nil {
		return nil, err
	}
	s := &rebuilt{Offline: offline, shard: p.shard, slots: p.slots, from: route.final().dir.path}
	if err := r.follow(s, route); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (r *recovery) follow(s *rebuilt, route route) (err error) {
	if route.base.Name != "" {
		if err := r.install(s, route.legs[0].history, route.base); err != nil {
			return err
		}
	}
	for _, l := range route.legs {
		if err := r.apply(s, l, route.committed); err != nil {
			return err
		}
	}
	if err := s.Descend(s.shard); err != nil {
		return err
	}
	s.keys, s.unsent, err = s.Count()
	return err
}

func (r *recovery) install(s *rebuilt, h *history, b base) error {
	if err := s.Descend(h.shard); err != nil {
		return err
	}
	file, err := openDump(h.dir.archive.Open(b.Name))
	if err != nil {
		return err
	}
	defer file.Close()
	s.lastWrite, s.roughly = b.latest, h.firstWrite == 0 || h.firstWrite > b.latest
	load := func(content io.Reader) error { return s.Install(r.progress.reading(content)) }
	if !b.Damaged {
		return load(file.whole())
	}
	found, err := r.salvage(file, b.Name+" in "+h.dir.path, load)
	s.corrected = found.corrected
	return err
}

func (r *recovery) apply(s *rebuilt, l leg, committed uint64) error {
	if err := s.Descend(l.shard); err != nil {
		return err
	}
	return l.Read(l.after, l.last, func(entries []persist.Entry) error {
		span := make([]node.Entry, len(entries))
		var lastWrite []byte
		for i, e := range entries {
			span[i] = node.Entry{Index: e.Index, Term: e.Term}
			if e.Kind != persist.Command {
				continue
			}
			if err := downgrade.Check(node.LevelOf(e.Data)); err != nil {
				return err
			}
			span[i].Data, lastWrite = e.Data, e.Data
			if e.Index > committed {
				s.uncertain++
			}
		}
		s.lastWrite, s.roughly = cmp.Or(node.OutlineOf(lastWrite).Time, s.lastWrite), s.roughly && lastWrite == nil
		r.progress.show(func() string { return fmt.Sprintf("entry %d of %d", entries[0].Index, l.last) })
		flushes, err := s.Apply(span)
		r.flushes = append(r.flushes, flushes...) // node.OutlineOf doesn't detect the flushes made by scripts
		return err
	})
}
