package persist

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Bytes returns the size of all segments on disk.
func (l *Log) Bytes() (n int64) {
	for _, seg := range l.segments {
		n += seg.size
	}
	return n
}

// Budget returns the size that the segments should not exceed even if snapshots fail for a while: MaxBytes and twice the size of all
// snapshots.
func (l *Log) Budget() int64 { return l.opt.MaxBytes + 2*l.snapshots().all }

// Overfull reports whether the log takes twice its budget, because snapshots have failed for long. The node should then
// refuse writes of clients.
func (l *Log) Overfull() bool { return l.Bytes() >= 2*l.Budget() }

// cramped reports whether the disk is full, so that the log should delete all that it can.
func (l *Log) cramped() bool { return l.noRoom || !l.fits() }

// excess returns the number of bytes by which the log exceeds three quarters of its goal.
func (l *Log) excess() int64 { return l.Bytes() - l.goal()/4*3 }

// Wanted appends the groups that should take a snapshot now: those whose entries would take long to replay and,
// when the log nears its goal, those with entries in its oldest quarter. Wanted does not name a group again before
// the log has written another half of its goal. But if the log is too long or the disk is full, clients cannot write,
// and Wanted names the group again at the next call.
func (l *Log) Wanted(all []Group) []Group {
	old := l.segments[max(1, len(l.segments)/4)-1].number
	if l.usesBonus() { // the log keeps no entries for peers at the price of earlier snapshots
		old = l.segments[0].number
	}
	room, pressed, pause := l.Room(), l.cramped() || l.excess() > 0, l.goal()/2
	again := (room.Full || room.Long || room.Short) && l.written == l.wanted
	bulk := l.bulkRoom()
	l.wanted = l.written
	for _, m := range l.order {
		if m.Replica == 0 || m.Doubt.Kind == Votes || m.Hard.Last == m.Floor.Index ||
			m.asked > 0 && l.written-m.asked < pause && !again {
			continue
		}
		if m.since > l.replayLimit(m)+bulk || pressed && m.oldest().number <= old {
			m.asked = max(l.written, 1)
			all = append(all, m.Group)
		}
	}
	return all
}

// replayLimit returns the size of the entries above which a start would spend too long on a replica. Loading a large snapshot takes long
// anyway, so it allows more entries.
func (l *Log) replayLimit(m *replica) int64 {
	if m.Snap == nil {
		return l.opt.SnapshotBytes
	}
	return max(l.opt.SnapshotBytes, 2*int64(m.Snap.Bytes))
}

// Clean deletes the oldest segments while the log nears its goal, or always with Options.Short, if no replica needs them. A replica needs the
// entries above its floor; the rest of its state is in the table of each later segment. A replica in Votes doubt keeps
// all segments, as evidence. After a crash at any point the log can still be opened. Clean syncs three times, however many segments it
// deletes: with two syncs for each, the log of a slow disk would stand still for seconds.
func (l *Log) Clean() error {
	if l.syncing.file != nil {
		return l.err
	}
	if err := l.tighten(); err != nil {
		return err
	}
	n, excess := 0, l.excess()
	for n < len(l.segments)-1 && (l.opt.Short || l.cramped() || excess > 0) && !l.pinned(l.segments[n]) {
		excess -= l.segments[n].size
		n++
	}
	if n > 0 && l.err == nil {
		l.err = l.deleteOldest(n)
	}
	return l.err
}

func (l *Log) pinned(seg *segment) bool {
	return slices.ContainsFunc(l.order, func(m *replica) bool { return m.pins(seg) })
}

// pins reports whether the replica needs a segment.
func (m *replica) pins(seg *segment) bool {
	oldest := m.oldest()
	return m.Doubt.Kind == Votes || oldest != nil && oldest.number <= seg.number
}

// deleteOldest deletes the first n segments.
func (l *Log) deleteOldest(n int) error {
	if err := l.Sync(); err != nil { // makes the snapshot records and the table durable
		return err
	}
	oldest := l.segments[n].number
	l.super.oldest, l.super.watermark = oldest, l.durable
	if err := l.writeSuper(); err != nil {
		return err
	}
	for _, m := range l.order {
		for len(m.stretches) > 0 && m.stretches[0].seg.number < oldest {
			m.stretches = m.stretches[1:]
		}
		if len(m.stretches) == 0 {
			m.first = m.Hard.Last + 1
		} else {
			m.first = m.stretches[0].first
		}
	}
	deleted := l.segments[:n]
	l.segments = l.segments[n:]
	for _, seg := range deleted {
		seg.close()
		if err := l.remove(segmentName(seg.number), seg.size); err != nil {
			return err
		}
	}
	return l.disk.SyncDir("log")
}

// Sweep deletes the snapshot files of a group that are older than its newest snapshot, or all if the group has no
// replica. It keeps files that are being written. Sweep first syncs the log: otherwise a power cut could lose the
// record of the newest snapshot, and the next start would need the deleted one.
func (l *Log) Sweep(g Group) error {
	if err := l.Sync(); err != nil {
		return err
	}
	var snap *Snap
	if m := l.replicas[g]; m != nil {
		snap = m.Snap
	}
	l.storeKept()
	return l.sweep(g, func(name string) bool {
		var index uint64
		_, err := fmt.Sscanf(name, "%d-", &index)
		return !strings.HasSuffix(name, ".tmp") && (snap == nil || err == nil && index < snap.Index)
	})
}

// sweep deletes the files in a group's snapshot directory for which unneeded returns true.
func (l *Log) sweep(g Group, unneeded func(name string) bool) error {
	dir := snapDir(g)
	files, err := l.disk.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	removed := false
	for _, f := range files {
		if err == nil && !f.Dir && unneeded(f.Name) && !l.keeps(dir+"/"+f.Name) {
			err, removed = l.remove(dir+"/"+f.Name, f.Size), true
		}
	}
	if err == nil && removed {
		err = l.disk.SyncDir(dir)
	}
	return err
}

// sweepAll runs at a start. It deletes all snapshot files that no record names. It keeps the files of replicas in Votes
// doubt, as evidence.
func (l *Log) sweepAll() error {
	dirs, err := l.disk.List("snap")
	for _, d := range dirs {
		number, bad := strconv.ParseUint(d.Name, 10, 32)
		g := Group(number)
		m := l.replicas[g]
		if err != nil || !d.Dir || bad != nil || m != nil && m.Doubt.Kind == Votes {
			continue
		}
		keep := ""
		if m != nil && m.Snap != nil {
			keep = path.Base(SnapName(g, m.Snap.Index, m.Snap.Term))
		}
		err = l.sweep(g, func(name string) bool { return name != keep })
	}
	return err
}
