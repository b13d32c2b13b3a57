package persist

import (
	"errors"
	"strconv"
	"strings"

	"duva/persist/vfs"
)

// makeRoom frees space on a full disk so that Open can create its first segment. It deletes unfinished snapshots and
// obsolete or preallocated segments, and truncates the trailing zeros of the remaining segments. It removes no data
// that startup needs, so it is safe to crash partway through.
func (s *scan) makeRoom() error {
	l := s.l
	if err := s.removeUnfinished(); err != nil {
		return err
	}
	used := map[*segment]int64{}
	for i := range s.flushes {
		f := &s.flushes[i]
		used[f.seg] = max(used[f.seg], f.off+f.size())
	}
	for _, r := range s.rubbish {
		used[r.seg] = max(used[r.seg], r.end)
	}
	var kept []*segment
	for _, seg := range l.segments {
		if seg.number < l.super.oldest || seg.blank && seg.number != l.super.segment {
			seg.close()
			if err := l.disk.Remove(segmentName(seg.number)); err != nil {
				return err
			}
			continue
		}
		kept = append(kept, seg)
		if err := s.truncateSegment(seg, max(wholeBlocks(used[seg]), blockBytes)); err != nil {
			return err
		}
	}
	l.segments = kept
	return l.disk.SyncDir("log")
}

// truncateSegment truncates seg to size. If the superblock records the size of seg, it is updated first, because
// otherwise the next startup would mistake the shorter file for corruption.
func (s *scan) truncateSegment(seg *segment, size int64) error {
	l := s.l
	if size >= seg.size || l.superFile == nil {
		return nil
	}
	if seg.number == l.super.segment {
		l.super.segmentBytes, l.super.tailDamaged = min(l.super.segmentBytes, size), s.rep.TailDamaged
		l.super.clean = l.super.clean && s.closed
		if s.weak && l.super.policy == FsyncAlways {
			l.super.policy = FsyncNo // both slots were damaged, so the policy is not known
		}
		for range 2 {
			if err := l.writeSuper(); err != nil {
				return err
			}
		}
	}
	file, err := l.disk.Open(segmentName(seg.number), vfs.Write)
	if err != nil {
		return err
	}
	if err = file.Truncate(size); err == nil {
		seg.size = size
	}
	return errors.Join(err, file.Close())
}

// removeUnfinished deletes the incomplete snapshot files left by the previous run.
func (s *scan) removeUnfinished() error {
	dirs, err := s.l.disk.List("snap")
	for _, d := range dirs {
		if number, bad := strconv.ParseUint(d.Name, 10, 32); err == nil && d.Dir && bad == nil {
			err = s.l.sweep(Group(number), func(name string) bool { return strings.HasSuffix(name, ".tmp") })
		}
	}
	return err
}
