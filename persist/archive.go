package persist

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"

	"duva/persist/vfs"
)

// Archive holds everything that can be read from the files of a log that is not in use. Unlike a Log, it includes the
// entries on both sides of any damage, entries that a snapshot already covers, and the files retained by Log.Keep. The
// entries are grouped into strands, each of which is a contiguous run of one replica's entries.
type Archive struct {
	Identity Identity
	Strands  []*Strand
	Damages  []*Damage
	Kept     []int64 // the times passed to Log.Keep that are still on record, in ascending order

	log *Log
}

// Snapshot is a snapshot file in an Archive.
type Snapshot struct {
	Name    string // file name to pass to Archive.Open
	Index   uint64
	Damaged bool // the log has a record of the file, but the file is unreadable or does not match it
}

// Inspect reads a log without modifying or locking any file. Chain is the only option that it uses. It returns
// fs.ErrNotExist if there is no log.
func Inspect(disk vfs.Disk, opt Options) (*Archive, error) {
	if err := Exists(disk); err != nil {
		return nil, err
	}
	a := &Archive{log: &Log{disk: keptDisk{disk}, opt: Options{Chain: opt.Chain, LoadBytes: 256 << 10},
		unlock: func() error { return nil }, replicas: map[Group]*replica{}, kept: readKept(disk)}}
	a.Kept = slices.Compact(slices.Sorted(maps.Values(a.log.kept.since)))
	c := &collector{log: a.log, groups: map[Group]*collected{}, snaps: map[string]*Snap{}}
	err := a.readSegments(c)
	if err == nil {
		a.Identity, a.Strands = a.log.super.id, c.finish()
		err = a.findSnapshots(c)
	}
	if err != nil {
		a.Close()
		return nil, err
	}
	return a, nil
}

// Open opens the file of a Snapshot.
func (a *Archive) Open(name string) (vfs.File, error) { return a.log.disk.Open(name, vfs.Read) }

// Close closes the segments.
func (a *Archive) Close() { a.log.release() }

// list is like vfs.Disk.List, but treats a missing directory as empty.
func (a *Archive) list(dir string) ([]vfs.Info, error) {
	files, err := a.log.disk.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return files, err
}

// readSegments passes all readable records to c.
func (a *Archive) readSegments(c *collector) error {
	l := a.log
	super, bad, err := readSuper(l.disk)
	if err != nil {
		return err
	}
	c.oldest, super.oldest = super.oldest, 0 // make the scan read the kept segments too
	l.super = super
	files, err := a.list("log")
	if err != nil {
		return err
	}
	for _, f := range files {
		if number, ok := segmentNumber(strings.TrimSuffix(f.Name, keptSuffix)); ok {
			l.segments = append(l.segments, &segment{number: number, size: f.Size})
		}
	}
	slices.SortFunc(l.segments, func(a, b *segment) int { return cmp.Compare(a.number, b.number) })

	s := &scan{l: l, rep: new(Report), collector: c}
	if bad == 2 {
		lost := s.report(&Damage{File: superName, Record: "superblock", Expected: "an intact slot", Found: "none"})
		if len(l.segments) == 0 {
			return lost
		}
	}
	err = s.collect(bad)
	var damage *Damage
	if errors.As(err, &damage) && bad < 2 { // keep going: snapshots may have survived
		s.report(damage)
		err = nil
	}
	if s.rep.TailDamaged && s.rep.Torn != nil && !super.clean {
		s.report(s.rep.Torn)
	}
	a.Damages = s.rep.Damages
	return err
}

// collect reads and applies all flushes (batched writes), including the possibly unsynced ones that Open would rewrite.
func (s *scan) collect(bad int) error {
	err := s.read(bad)
	if err == nil {
		err = s.replay()
	}
	for i := 0; err == nil && i < len(s.again); i++ {
		err = s.flush(&s.again[i])
	}
	return err
}

// findSnapshots adds the snapshots to the strands. It lists the files on disk, because damage may have destroyed their
// records in the log.
func (a *Archive) findSnapshots(c *collector) error {
	for _, g := range slices.Sorted(maps.Keys(c.groups)) {
		name := c.groups[g].snapshot
		if name == "" {
			continue
		}
		if _, err := a.log.disk.Stat(name); err != nil {
			a.Damages = append(a.Damages, &Damage{File: name, Record: "snapshot", Expected: "a file", Found: "none"})
		}
	}
	dirs, err := a.list("snap")
	for _, d := range dirs {
		number, bad := strconv.ParseUint(d.Name, 10, 32)
		if err != nil || bad != nil || !d.Dir {
			continue
		}
		var files []vfs.Info
		files, err = a.list(snapDir(Group(number)))
		for _, f := range files {
			a.addSnapshot(c, Group(number), f.Name)
		}
	}
	return err
}

// addSnapshot adds a snapshot file to every strand that includes its index and term. If there is no such strand, it
// creates one without entries.
func (a *Archive) addSnapshot(c *collector, g Group, file string) {
	var index, term uint64
	file, kept := strings.CutSuffix(file, keptSuffix)
	_, err := fmt.Sscanf(file, "%d-%d.rdb", &index, &term)
	snap := Snapshot{Name: SnapName(g, index, term), Index: index}
	if err != nil || snap.Name != snapDir(g)+"/"+file {
		return
	}
	if record := c.snaps[snap.Name]; record != nil && !a.matches(snap.Name, record) {
		snap.Damaged = true
		a.Damages = append(a.Damages,
			&Damage{File: snap.Name, Record: "snapshot", Expected: "the checksum of its record", Found: "other bytes"})
	}
	passed := false
	for _, s := range a.Strands {
		if s.Group == g && s.includes(index, term) {
			s.Snapshots, passed = append(s.Snapshots, snap), true
		}
	}
	if !passed {
		dropped := kept || c.groups[g] != nil && c.groups[g].replica == 0
		a.Strands = append(a.Strands, &Strand{Group: g, From: Point{Index: index, Term: term}, LastTerm: term,
			Hard: Hard{Commit: index, Last: index}, Snapshots: []Snapshot{snap}, Dropped: dropped})
	}
}

// matches reports whether the named file is readable and has the length and checksum given in record.
func (a *Archive) matches(name string, record *Snap) bool {
	file, err := a.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()
	var sum, size uint64
	for buf := make([]byte, aheadBytes); err == nil; {
		var n int
		n, err = file.ReadAt(buf, int64(size))
		sum, size = SnapSum(sum, buf[:n]), size+uint64(n)
	}
	return err == io.EOF && size == record.Bytes && sum == record.Sum
}
