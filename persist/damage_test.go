package persist

import (
	"bytes"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist/vfs"
)

var stride = flag.Int("persist.stride", 19, "distance between the bytes of the log that are flipped, one at a time")

// someLog returns the closed log of three groups in several segments. want are its states, and texts the data of the
// entries above the floors.
func someLog(t *testing.T, policy Policy) (image *vfs.Image, want []State, texts map[Group][]string) {
	t.Helper()
	disk := newSim()
	opt := small(1)
	opt.MaxBytes, opt.Fsync = 1<<30, policy
	l, _ := open(t, disk, opt)
	a, b, c, gone := newToy(1), newToy(2), newToy(67), newToy(9) // groups 67 and 3 have the same bit in the flush headers
	flush(t, l, a.create(100), b.create(200), c.create(300), gone.create(400), gone.drop())
	flush(t, l, a.add("a1", "a2", "config"), b.add("b1"))
	flush(t, l, b.add(strings.Repeat("b2", 4000)))
	s, err := a.snap(disk, 2)
	require.NoError(t, err)
	flush(t, l, s, c.vote(5))
	flush(t, l, a.replace(2, "A3", "A4"), b.add("b3"))
	flush(t, l, c.add("c1"), b.vote(6))
	flush(t, l, a.add("A5"))
	flush(t, l, a.add("A6"), b.add("b4"), c.vote(8))
	want = states(l)
	texts = map[Group][]string{1: load(t, l, 1, 2), 2: load(t, l, 2, 0), 67: load(t, l, 67, 0)}
	require.NoError(t, l.Close(""))
	return disk.Durable(), want, texts
}

// checkStart opens a damaged log. Each replica must either be as before, or be in Votes doubt and named by a Damage.
// checkStart returns the groups in doubt. The report is nil if the start was refused with a Damage.
func checkStart(image *vfs.Image, want []State, texts map[Group][]string) (hit []Group, rep *Report, err error) {
	opt := small(7)
	opt.Boot[0] = 2
	l, rep, err := Open(simOf(image), opt)
	var d *Damage
	if errors.As(err, &d) {
		return nil, nil, nil // the start was refused with the place of the damage
	}
	if err != nil {
		return nil, nil, err
	}
	named := map[Group]bool{}
	for _, d := range rep.Damages {
		if d.File == "" || d.Record == "" || d.Expected == "" || d.Found == "" {
			return nil, rep, fmt.Errorf("incomplete damage: %+v", d)
		}
		for _, g := range d.Groups {
			named[g] = true
		}
	}
	for _, w := range want {
		got := l.State(w.Group)
		switch {
		case got != nil && got.Doubt.Kind == Votes && got.Replica == w.Replica:
			if !named[w.Group] || got.Doubt.Cause == "" {
				return nil, rep, fmt.Errorf("group %d is in doubt, but no damage names it", w.Group)
			}
			hit = append(hit, w.Group)
			continue
		case got == nil && w.Replica == 0:
			return nil, rep, fmt.Errorf("group %d has lost its tombstone", w.Group)
		case got == nil || !reflect.DeepEqual(w, copied(got)):
			return nil, rep, fmt.Errorf("found %+v, want %+v", got, w)
		}
		entries, _, err := l.Load(w.Group, w.Floor.Index, 1<<20)
		if err != nil {
			return nil, rep, err
		}
		for i, e := range entries {
			if string(e.Data) != texts[w.Group][i] {
				return nil, rep, fmt.Errorf("entry %d of group %d has the data %.20q", e.Index, w.Group, e.Data)
			}
		}
		if len(entries) != len(texts[w.Group]) {
			return nil, rep, fmt.Errorf("group %d has %d entries, want %d", w.Group, len(entries), len(texts[w.Group]))
		}
	}
	return hit, rep, nil
}

func segmentsOf(image *vfs.Image) (all []string) {
	for _, name := range image.Names() {
		if strings.HasPrefix(name, "log/") {
			all = append(all, name)
		}
	}
	return all
}

func TestEachFlippedByteIsReportedOrHarmless(t *testing.T) { // raft:D4, raft:D6, raft:I24; seed:X16, seed:X17
	image, want, texts := someLog(t, FsyncAlways)
	reported, harmless := 0, 0
	for _, name := range append(segmentsOf(image), "super") {
		content, _ := image.Bytes(name)
		for off := 0; off < len(content); off++ {
			if off%*stride != 0 || content[off] == 0 && off%(*stride*16) != 0 {
				continue
			}
			damaged := image.Clone()
			damaged.Flip(name, off, 1<<(off%8))
			hit, rep, err := checkStart(damaged, want, texts)
			require.NoError(t, err, "%s, byte %d", name, off)
			require.NotNil(t, rep, "%s, byte %d: one flipped bit must not stop the node", name, off)
			if len(rep.Damages) > 0 {
				reported++
			} else {
				harmless++
				require.Empty(t, hit)
				if content[off] != 0 { // a flipped zero after the last flush looks like a flush that was cut off
					require.Nil(t, rep.Torn, "%s, byte %d: a durable flush was taken for torn", name, off)
				}
			}
		}
	}
	t.Logf("%d flipped bits were reported, %d were harmless", reported, harmless)
	assert.Greater(t, reported, 100)
	assert.Greater(t, harmless, 100)
}

func TestADamagedRowIsHarmlessIfTheRecordsExist(t *testing.T) {
	image, want, texts := someLog(t, FsyncAlways)
	rows := 0
	for _, name := range segmentsOf(image)[1:] {
		p, _ := image.Bytes(name)
		var r record
		for at := blockBytes + flushHeader; parseRecord(p[at:], &r) && r.kind == recRow; at += r.size() {
			damaged := image.Clone()
			damaged.Flip(name, at+recordHeader+3, 1)
			hit, rep, err := checkStart(damaged, want, texts)
			require.NoError(t, err)
			require.Empty(t, hit)
			require.Len(t, rep.Damages, 1)
			rows++
		}
	}
	assert.Greater(t, rows, 8)
}

// find returns the segment and the offset of a text.
func find(t *testing.T, image *vfs.Image, text string) (name string, off int) {
	t.Helper()
	for _, name := range segmentsOf(image) {
		content, _ := image.Bytes(name)
		if off := bytes.Index(content, []byte(text)); off >= 0 {
			return name, off
		}
	}
	t.Fatalf("%q is not in the log", text)
	return "", 0
}

func TestDamagedDataAffectsOnlyItsGroup(t *testing.T) { // raft:G2
	image, want, texts := someLog(t, FsyncAlways)
	for text, g := range map[string]Group{"A4": 1, "b1": 2, "b3": 2, "c1": 67, "A5": 1} {
		name, off := find(t, image, text)
		damaged := image.Clone()
		damaged.Flip(name, off, 1)
		hit, rep, err := checkStart(damaged, want, texts)
		require.NoError(t, err)
		require.Equal(t, []Group{g}, hit, text)
		require.Len(t, rep.Damages, 1)
		d := rep.Damages[0]
		assert.Equal(t, name, d.File)
		assert.Equal(t, int64(off-recordHeader), d.Offset, "the offset of the record")
		assert.Regexp(t, fmt.Sprintf(`^%s: damage at offset %d, flush \d+, entry \d of group %d: expected data of sum [0-9a-f]{8}, found [0-9a-f]{8}$`, name, d.Offset, g), d.Error())
	}
}

func TestADamagedRecordHeaderAffectsItsPossibleGroups(t *testing.T) { // raft:G3
	image, want, texts := someLog(t, FsyncAlways)
	header := func(text string, also ...string) (hit []Group) {
		damaged := image.Clone()
		name, off := find(t, image, text)
		damaged.Flip(name, off-recordHeader+16, 1) // the field with the group
		for _, text := range also {
			name, off := find(t, image, text)
			damaged.Flip(name, off-recordHeader+9, 1)
		}
		hit, rep, err := checkStart(damaged, want, texts)
		require.NoError(t, err)
		require.NotEmpty(t, rep.Damages)
		return hit
	}
	assert.Equal(t, []Group{1}, header("A4"), "a later hard record of group 2, in the same flush, agrees")
	assert.Equal(t, []Group{2}, header("b1"), "later hard records of group 1 agree")
	assert.Equal(t, []Group{1}, header("A5"))
	assert.Equal(t, []Group{1}, header("A6"), "the others have later hard records")
	assert.Equal(t, []Group{1, 2}, header("b4"), "the hard record of group 1 is an earlier one")
	assert.Equal(t, []Group{1, 2}, header("A4", "b3"))
}

// flushAt returns the offset of the flush that contains an offset.
func flushAt(t *testing.T, image *vfs.Image, name string, off int) int {
	t.Helper()
	content, _ := image.Bytes(name)
	for at := off &^ (blockBytes - 1); at > 0; at -= blockBytes {
		if binary.LittleEndian.Uint32(content[at:]) == flushMagic {
			return at
		}
	}
	t.Fatal("no flush contains the offset")
	return 0
}

func TestADamagedFlushHeaderOrTrailerIsHarmless(t *testing.T) {
	image, want, texts := someLog(t, FsyncAlways)
	for _, text := range []string{"b1", "A4", "c1", "A5"} {
		name, off := find(t, image, text)
		at := flushAt(t, image, name, off)
		for _, where := range []int{at + 9, at + blockBytes - 30} {
			damaged := image.Clone()
			damaged.Flip(name, where, 1)
			hit, rep, err := checkStart(damaged, want, texts)
			require.NoError(t, err)
			require.Empty(t, hit, "all records are intact")
			require.Len(t, rep.Damages, 1)
			assert.Equal(t, name, rep.Damages[0].File)
		}
		damaged := image.Clone()
		damaged.Flip(name, at+9, 1)
		damaged.Flip(name, at+blockBytes-30, 1)
		_, rep, err := checkStart(damaged, want, texts)
		require.NoError(t, err)
		if rep != nil {
			assert.NotEmpty(t, rep.Damages, "both header and trailer are damaged")
		}
	}
}

func TestAMissingAcknowledgedFlushIsDamage(t *testing.T) { // raft:D6
	image, want, texts := someLog(t, FsyncAlways)
	name, off := find(t, image, "A6")
	content, _ := image.Bytes(name)
	gone := image.Clone()
	at := flushAt(t, image, name, off)
	gone.Put(name, append(bytes.Clone(content[:at]), make([]byte, len(content)-at)...))
	hit, rep, err := checkStart(gone, want, texts)
	require.NoError(t, err)
	assert.Nil(t, hit)
	assert.Nil(t, rep, "the start must fail, because the flush may have created a replica")
}

func TestAnInstalledSnapshotDoesNotRestoreLostVotes(t *testing.T) {
	disk, l, a := oneReplica(t)
	vote := int(l.segment().end)
	flush(t, l, a.vote(3))
	flush(t, l, &Save{Group: 1, Reset: &Reset{Replica: 9, Point: Point{Index: 50, Term: 1, Chain: 3}}, Hard: Hard{Term: 2, Vote: 3, Last: 50, Chain: 3}})
	flush(t, l, newToy(2).create(9))
	image := disk.Durable()
	image.Flip("log/1.seg", vote+flushHeader+recordHeader+1, 1)
	l, _ = open(t, simOf(image), small(2))
	assert.Equal(t, Votes, l.State(1).Doubt.Kind)
	assert.Equal(t, uint64(50), l.State(1).Hard.Last)
}

func TestAPossiblyLostReplicaStopsTheStart(t *testing.T) {
	disk := newSim()
	opt := roomy()
	l, _ := open(t, disk, opt)
	other, a := newToy(1), newToy(5)
	flush(t, l, other.create(9))
	flush(t, l, a.create(11), a.add("hello"))
	flush(t, l, other.vote(3))
	require.NoError(t, l.Mark())
	image := disk.Durable()
	name, off := find(t, image, "hello")
	blot := func() { // damages the header of each record in the flush
		p, _ := image.Bytes(name)
		var r record
		for at := flushAt(t, image, name, off) + flushHeader; parseRecord(p[at:], &r); at += r.size() {
			image.Flip(name, at+10, 1)
		}
	}
	blot()
	refused := simOf(image)
	_, _, err := Open(refused, small(2))
	var d *Damage
	require.ErrorAs(t, err, &d, "the flush may have created another replica")
	assert.Equal(t, name, d.File)
	assert.True(t, image.Equal(refused.Seen()), "a failed start must not change a file")

	flush(t, l, a.add(strings.Repeat("large", 3*blockBytes))) // begins a segment, whose table has all replicas
	flush(t, l, a.vote(6))
	image = disk.Durable()
	blot()
	l, rep, err := Open(simOf(image), small(2))
	require.NoError(t, err)
	assert.NotEmpty(t, rep.Damages)
	assert.Equal(t, Votes, l.State(5).Doubt.Kind)
	assert.Equal(t, uint64(11), l.State(5).Replica)
	assert.Equal(t, NoDoubt, l.State(1).Doubt.Kind)
}

func TestEntriesInMissingSegmentsAreDamage(t *testing.T) { // raft:S9
	image, want, texts := someLog(t, FsyncAlways)
	name, _ := find(t, image, "b3")
	for _, seg := range segmentsOf(image) {
		if seg < name {
			image.Delete(seg)
		}
	}
	hit, rep, err := checkStart(image, want, texts)
	require.NoError(t, err)
	assert.Equal(t, []Group{2}, hit, "the others have all entries that they need")
	assert.Contains(t, rep.Damages[0].Error(), "entries of group 2: expected entries 1 to ")
}

// from returns a copy of the log that begins with the segment of a text, and the name of that segment.
func from(t *testing.T, image *vfs.Image, text string) (*vfs.Image, string) {
	t.Helper()
	rest := image.Clone()
	name, _ := find(t, image, text)
	for _, seg := range segmentsOf(image) {
		if seg < name {
			rest.Delete(seg)
		}
	}
	return rest, name
}

// rowOf returns the offset of a group's row in the table of a segment.
func rowOf(t *testing.T, image *vfs.Image, name string, g Group) int {
	t.Helper()
	p, _ := image.Bytes(name)
	var r record
	at := blockBytes + flushHeader
	for ; parseRecord(p[at:], &r) && r.kind == recRow; at += r.size() {
		if r.group == g {
			return at
		}
	}
	t.Fatalf("the table has no row of group %d", g)
	return 0
}

func TestTheIntactRowsOfADamagedTableAreRead(t *testing.T) {
	image, want, texts := someLog(t, FsyncAlways)
	rest, name := from(t, image, "c1") // groups 1 and 2 have entries in earlier segments
	rest.Flip(name, rowOf(t, image, name, 1)+10, 1)
	hit, rep, err := checkStart(rest, want, texts)
	require.NoError(t, err)
	assert.Equal(t, []Group{1, 2}, hit, "the row and the entry of group 67 are intact")
	assert.NotEmpty(t, rep.Damages)

	rest, name = from(t, image, "A4")
	rest.Flip(name, rowOf(t, image, name, 9)+recordHeader+17, 1) // data in the row of a dropped replica
	hit, _, err = checkStart(rest, want, texts)
	require.NoError(t, err)
	assert.Equal(t, []Group{2}, hit, "the next table also has the tombstone")

	rest, name = from(t, image, "A6")
	_, off := find(t, image, "b4")
	rest.Flip(name, off, 1)
	hit, _, err = checkStart(rest, want, texts)
	require.NoError(t, err)
	assert.Equal(t, []Group{1, 2, 67}, hit, "all need entries from the missing segments, but the node starts")

	rest, name = from(t, image, "A6")
	rest.Flip(name, rowOf(t, image, name, 9)+10, 1)
	_, rep, err = checkStart(rest, want, texts)
	require.NoError(t, err)
	assert.Nil(t, rep, "the start must fail, because a tombstone may be lost")
}

func TestALogWithoutSegmentsIsDamaged(t *testing.T) {
	image, _, _ := someLog(t, FsyncAlways)
	for _, name := range segmentsOf(image) {
		image.Delete(name)
	}
	_, _, err := Open(simOf(image), small(2))
	assert.EqualError(t, err, "log: damage at offset 0, flush 9, segments: expected flushes up to 9, found none")
}

// A start reads the last flush twice, because it writes it again.
func TestADiskThatReturnsOtherBytesStopsTheStart(t *testing.T) {
	first, l, a := oneReplica(t)
	segment, last := segmentName(l.segment().number), int(l.segment().end)
	flush(t, l, a.add("last"))
	image := first.Seen()
	for _, off := range []int{9, flushHeader + 10, flushHeader + recordHeader + 1} { // in the flush header, a record header, and the data of a record
		disk := simOf(image)
		reads := 0
		disk.Watch = func(_ int, op, name string) {
			if op == "read" && name == segment {
				if reads++; reads == 2 {
					disk.Flip(name, last+off, 1)
				}
			}
		}
		_, _, err := Open(disk, small(2))
		var d *Damage
		require.ErrorAs(t, err, &d)
		assert.Equal(t, segment, d.File)
	}
}

// A damaged flush may have replaced entries by the same number of others.
func TestTheChainShowsALostTruncation(t *testing.T) {
	disk := newSim()
	opt := roomy()
	l, _ := open(t, disk, opt)
	a, b := newToy(1), newToy(2)
	flush(t, l, a.create(9), b.create(8))
	flush(t, l, a.add("old1", "old2"))
	flush(t, l, a.replace(0, "new1", "new2"))
	flush(t, l, b.add(strings.Repeat("large", 3*blockBytes))) // begins a segment with a table
	flush(t, l, b.vote(3))
	for _, also := range []bool{false, true} {
		image := disk.Durable()
		name, off := find(t, image, "new1")
		p, _ := image.Bytes(name)
		var r record
		for at := flushAt(t, image, name, off) + flushHeader; parseRecord(p[at:], &r); at += r.size() {
			if r.kind != recHard || also {
				image.Flip(name, at+10, 1)
			}
		}
		l, rep := open(t, simOf(image), small(2))
		assert.Equal(t, Votes, l.State(1).Doubt.Kind, "its hard record, or its row, has another chain")
		assert.Equal(t, NoDoubt, l.State(2).Doubt.Kind)
		require.Len(t, rep.Damages, 1)
		assert.Equal(t, []Group{1}, rep.Damages[0].Groups)
	}
}

// Under a weak policy the log also drops the flushes after a lost one. Only flushes that were known to be durable count
// as damaged.
func TestALostTailAfterDamageIsTorn(t *testing.T) {
	disk := newSim()
	opt := small(1)
	opt.SegmentBytes, opt.Fsync = 16*blockBytes, FsyncNo
	l, _ := open(t, disk, opt)
	a, b := newToy(1), newToy(2)
	flush(t, l, a.create(9), b.create(8))
	flush(t, l, a.add("rots"))
	require.NoError(t, l.Sync())
	require.NoError(t, l.Mark())
	lost := int(l.segment().end)
	flush(t, l, b.add("lost"))
	flush(t, l, b.add("follows"))
	image := disk.Seen()
	_, off := find(t, image, "rots")
	image.Flip("log/1.seg", off, 1)
	image.Flip("log/1.seg", lost+9, 1)
	l, rep := open(t, simOf(image), opt)
	assert.Equal(t, Votes, l.State(1).Doubt.Kind)
	assert.Equal(t, Hard{Term: 1}, l.State(2).Hard)
	assert.Len(t, rep.Damages, 1)
	assert.NotNil(t, rep.Torn)
	flush(t, l, &Save{Group: 2, Hard: Hard{Term: 5}})
}

// A start has dropped a torn flush and used its number again. If the new flush is damaged, the records of the torn one
// must not replace its records.
func TestATornFlushDoesNotReplaceADamagedOne(t *testing.T) {
	disk, l, a := oneReplica(t)
	opt := roomy()
	flush(t, l, a.add("torn"))
	end := int(l.segment().end)
	image := zeroed(disk.Durable(), end-512, end)
	disk = simOf(image)
	l, rep := open(t, disk, opt)
	require.NotNil(t, rep.Torn)
	require.Equal(t, rep.Torn.Flush, l.Number(), "the flush with the table has the number of the torn one")
	require.NoError(t, l.Mark())
	image = disk.Durable()
	image.Flip(segmentName(l.segment().number), 2*blockBytes-3, 1)
	l, rep = open(t, simOf(image), opt)
	assert.Len(t, rep.Damages, 1)
	assert.Equal(t, NoDoubt, l.State(1).Doubt.Kind)
	assert.Zero(t, l.State(1).Hard.Last)
}

func TestOldBytesInASegmentAreIgnored(t *testing.T) { // raft:D3
	disk := newSim()
	l, _ := open(t, disk, small(1))
	a := newToy(1)
	flush(t, l, a.create(9))
	image := disk.Durable()
	old, _ := image.Bytes("log/1.seg")
	head := segmentHead{salt: 12345, id: small(1).New, number: 1, life: 1}
	image.Put("log/1.seg", append(head.encode(), old[blockBytes:]...))
	_, _, err := Open(simOf(image), small(2))
	assert.EqualError(t, err, "log/1.seg: damage at offset 4096, flush 1, flush: expected flushes 1 to 2, found other bytes")
}

func TestMissingAndForeignSegments(t *testing.T) { // raft:D11
	image, want, texts := someLog(t, FsyncAlways)
	all := segmentsOf(image)
	require.Greater(t, len(all), 3)
	for _, name := range all {
		content, _ := image.Bytes(name)
		for what, damage := range map[string]func(*vfs.Image){
			"missing":   func(m *vfs.Image) { m.Delete(name) },
			"empty":     func(m *vfs.Image) { m.Put(name, nil) },
			"cut":       func(m *vfs.Image) { m.Put(name, content[:blockBytes+700]) },
			"doubled":   func(m *vfs.Image) { m.Put("log/1000.seg", content) },
			"zeros":     func(m *vfs.Image) { m.Put(name, make([]byte, len(content))) },
			"misplaced": func(m *vfs.Image) { p, _ := m.Bytes(all[0]); m.Put(name, p) },
		} {
			damaged := image.Clone()
			damage(damaged)
			_, _, err := checkStart(damaged, want, texts)
			assert.NoError(t, err, "%s %s", name, what)
		}
	}
	future := image.Clone()
	p, _ := image.Bytes(all[1])
	p = bytes.Clone(p)
	p[8] = 1
	binary.LittleEndian.PutUint32(p[blockBytes-4:], sumOf(p[:blockBytes-4]))
	future.Put(all[1], p)
	_, _, err := Open(simOf(future), small(5))
	require.ErrorIs(t, err, ErrVersion)
	assert.EqualError(t, err, all[1]+": version 1, want 2 or 3: written by another version")

	foreign := image.Clone()
	other := newSim()
	opt := small(9)
	opt.New.Node[0] = 77
	l, _ := open(t, other, opt)
	require.NoError(t, l.Close(""))
	p, _ = other.Durable().Bytes("log/1.seg")
	foreign.Put("log/1.seg", p)
	_, _, err = Open(simOf(foreign), small(5))
	assert.ErrorIs(t, err, ErrForeign)
}

func TestOneIntactSlotOfTheSuperblockIsEnough(t *testing.T) { // raft:D4
	image, want, texts := someLog(t, FsyncAlways)
	for _, off := range []int{20, blockBytes + 20} {
		damaged := image.Clone()
		damaged.Flip("super", off, 1)
		hit, rep, err := checkStart(damaged, want, texts)
		require.NoError(t, err)
		assert.Empty(t, hit)
		assert.Empty(t, rep.Damages)
		assert.False(t, rep.PowerCut)
	}
	damaged := image.Clone()
	damaged.Delete("super")
	disk := simOf(damaged)
	opt := small(4)
	opt.New.Node[3] = 99
	l, rep := open(t, disk, opt)
	assert.Equal(t, small(1).New, l.Identity(), "the segments have the identity, too")
	assert.Equal(t, uint32(2), rep.Life)
	assert.True(t, rep.PowerCut, "the policy is unknown, so it may have been weak")
	for i, s := range states(l) {
		assert.Equal(t, s.Replica != 0, s.Doubt.Kind == Tail)
		s.Doubt = Doubt{}
		assert.Equal(t, want[i], s)
	}
}

func TestAMissingSnapshotIsDamage(t *testing.T) { // raft:S12
	image, want, texts := someLog(t, FsyncAlways)
	for _, damage := range []func(*vfs.Image){
		func(m *vfs.Image) { m.Delete("snap/1/2-1.rdb") },
		func(m *vfs.Image) { m.Put("snap/1/2-1.rdb", []byte("short")) },
	} {
		damaged := image.Clone()
		damage(damaged)
		hit, rep, err := checkStart(damaged, want, texts)
		require.NoError(t, err)
		assert.Equal(t, []Group{1}, hit)
		assert.Contains(t, rep.Damages[0].Error(), "snap/1/2-1.rdb: damage at offset 0, flush 0, snapshot: expected 21 bytes, found ")
	}
}

func TestADoubtOutlivesItsCause(t *testing.T) { // raft:G19; seed:D3
	image, _, _ := someLog(t, FsyncAlways)
	name, off := find(t, image, "A4")
	image.Flip(name, off, 1)
	image.Put("snap/1/1-1.rdb", []byte("an older one"))
	image.Put("log/50.seg", make([]byte, 3*blockBytes)) // prepared and not used
	image.Put("log/51.seg", bytes.Repeat([]byte("?"), 3*blockBytes))
	disk := simOf(image)
	l, _ := open(t, disk, small(2))
	require.Equal(t, Votes, l.State(1).Doubt.Kind)
	_, err := disk.Stat("snap/1/1-1.rdb")
	assert.NoError(t, err, "snapshots of a damaged replica are evidence")
	_, err = disk.Stat("log/50.seg")
	assert.ErrorIs(t, err, fs.ErrNotExist)
	_, err = disk.Stat("log/51.seg")
	assert.NoError(t, err, "the segment may contain evidence")
	cause := l.State(1).Doubt.Cause
	_, _, err = l.Load(1, 2, 100)
	assert.ErrorIs(t, err, ErrGone)
	flush(t, l, &Save{Group: 2, Drop: 200}, &Save{Group: 67, Drop: 300})
	l.opt.MaxBytes = 1
	require.NoError(t, l.Clean())
	assert.Greater(t, len(l.segments), 3, "the segments of a damaged replica must stay")
	want := states(l)
	require.NoError(t, l.Close(""))
	disk.Flip(name, off, 1) // repairs the damage
	l, rep := open(t, disk, small(3))
	assert.Empty(t, rep.Damages)
	assert.Equal(t, want, states(l))
	assert.Equal(t, cause, l.State(1).Doubt.Cause)
	flush(t, l, &Save{Group: 1, Drop: 150})
	assert.Equal(t, State{Group: 1, Tombstone: 150}, *l.State(1))
	require.NoError(t, l.Sweep(1))
	_, err = disk.Stat("snap/1/2-1.rdb")
	assert.ErrorIs(t, err, fs.ErrNotExist)
}

func TestLoadReportsDamage(t *testing.T) {
	image, _, _ := someLog(t, FsyncAlways)
	disk := simOf(image)
	l, _ := open(t, disk, small(2))
	name, off := find(t, disk.Seen(), "A4")
	disk.Flip(name, off, 1)
	_, _, err := l.Load(1, 2, 1000)
	var d *Damage
	require.ErrorAs(t, err, &d)
	assert.Equal(t, &Damage{File: name, Offset: int64(off - recordHeader), Record: "entry 4 of group 1", Expected: "the entry that was written", Found: "other bytes", Groups: []Group{1}}, d)
	assert.Len(t, load(t, l, 2, 0), 4)
}

func TestLoadRefusesAnEarlierEntryOfTheSameIndex(t *testing.T) { // raft:D7
	disk := newSim()
	l, _ := open(t, disk, small(1))
	a := newToy(1)
	flush(t, l, a.create(9), a.add("old"))
	flush(t, l, a.replace(0, "new"))
	name, off := find(t, disk.Seen(), "old")
	name2, off2 := find(t, disk.Seen(), "new")
	old, _ := disk.Seen().Bytes(name)
	current, _ := disk.Seen().Bytes(name2)
	for i := -recordHeader; i < 3; i++ {
		disk.Flip(name2, off2+i, old[off+i]^current[off2+i])
	}
	_, _, err := l.Load(1, 0, 100)
	require.Error(t, err)
	assert.Contains(t, err.Error(), "entry 1 of group 1: expected the entry that was written, found another history: chain ")
}

// unclosed returns the disk of a process that was killed after it had acknowledged the entries "one" and "two", in a
// flush each. The second flush has two blocks. at is its offset in log/1.seg.
func unclosed(t *testing.T, policy Policy) (image *vfs.Image, opt Options, at int) {
	t.Helper()
	disk := newSim()
	opt = small(1)
	opt.Fsync, opt.SegmentBytes = policy, 16*blockBytes
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	flush(t, l, a.add("one"))
	at = int(l.segment().end)
	flush(t, l, a.add("two"+strings.Repeat(".", blockBytes)))
	opt.Seed = 2
	return disk.Seen(), opt, at
}

// zeroed returns a copy of the image in which some bytes of log/1.seg were never written.
func zeroed(image *vfs.Image, from, to int) *vfs.Image {
	content, _ := image.Bytes("log/1.seg")
	content = bytes.Clone(content)
	clear(content[from:to])
	image = image.Clone()
	image.Put("log/1.seg", content)
	return image
}

func TestDamageAtTheEndOfTheLogIsNeverSilent(t *testing.T) { // raft:I24
	simtest.Slow(t)
	for _, policy := range []Policy{FsyncAlways, FsyncNo} {
		image, opt, at := unclosed(t, policy)
		for off := at - blockBytes; off < at+2*blockBytes; off += *stride {
			damaged := image.Clone()
			damaged.Flip("log/1.seg", off, 1<<(off%8))
			l, _ := open(t, simOf(damaged), opt)
			s := l.State(1)
			require.True(t, s.Hard.Last == 2 || s.Doubt.Kind != NoDoubt, "policy %d, byte %d: entries are lost without a doubt", policy, off)
		}
	}
}

// A doubt delays elections, so an ordinary crash must not cause one.
func TestAFlushThatLacksOneEndCausesNoDoubt(t *testing.T) {
	image, opt, at := unclosed(t, FsyncAlways)
	for _, missing := range [][2]int{{0, 512}, {0, blockBytes}, {512, 2 * blockBytes}, {blockBytes, 2 * blockBytes}} {
		l, rep := open(t, vfs.NewSim(zeroed(image, at+missing[0], at+missing[1]), vfs.Faults{}, vfs.Mildest), opt)
		assert.NotNil(t, rep.Torn, missing)
		assert.Equal(t, Doubt{}, l.State(1).Doubt, missing)
		assert.Equal(t, []string{"one"}, load(t, l, 1, 0), missing)
	}
}

func TestAFlushThatHasASuccessorWasAcknowledged(t *testing.T) {
	image, opt, at := unclosed(t, FsyncNo)
	for _, from := range []int{at - blockBytes, at - 512} {
		l, rep := open(t, vfs.NewSim(zeroed(image, from, at), vfs.Faults{}, vfs.Mildest), opt)
		assert.NotNil(t, rep.Torn)
		assert.Equal(t, Tail, l.State(1).Doubt.Kind)
	}
}

func TestTheDoubtAboutTheEndSurvivesACrashOfTheStart(t *testing.T) {
	for _, policy := range []Policy{FsyncAlways, FsyncNo} {
		image, opt, at := unclosed(t, policy)
		image.Flip("log/1.seg", at+1000, 1)
		whole := simOf(image)
		open(t, whole, opt)
		for op := 1; op <= whole.Ops(); op++ {
			disk := vfs.NewSim(image, vfs.Faults{Points: []vfs.Point{{Op: op, Kind: vfs.Crash}}}, vfs.Mildest)
			Open(disk, opt)
			l, _ := open(t, simOf(disk.Seen()), opt)
			require.Equal(t, Tail, l.State(1).Doubt.Kind, "policy %d, crash in operation %d", policy, op)
		}
	}
}

// A Tail doubt says that term and vote are complete.
func TestADamagedVoteInTheLastFlushEndsTheReplica(t *testing.T) { // raft:I8
	disk, l, a := oneReplica(t)
	at := int(l.segment().end)
	flush(t, l, a.vote(3))
	image := disk.Durable()
	image.Flip("log/1.seg", at+flushHeader+recordHeader, 1)
	l, _ = open(t, simOf(image), small(2))
	assert.Equal(t, Votes, l.State(1).Doubt.Kind)
}

// Without the record of its snapshot, the replica would continue after index 20 with an empty state.
func TestAHardRecordDoesNotVouchForALostSnapshotRecord(t *testing.T) {
	disk, l, a := oneReplica(t)
	a.h.Last, a.h.Chain, a.terms[20], a.chains[20] = 20, 7, 1, 7
	installed, err := a.snap(disk, 20)
	require.NoError(t, err)
	installed.Reset = &Reset{Replica: 9, Point: Point{Index: 20, Term: 1, Chain: 7}}
	flush(t, l, installed)
	flush(t, l, a.add("later"))
	require.NoError(t, l.Close(""))
	image := disk.Durable()
	name, off := find(t, image, "members") // follows the chain, length and sum of the snapshot, and its own length
	image.Flip(name, off-28-recordHeader+9, 1)
	l, _ = open(t, simOf(image), small(2))
	assert.Equal(t, Votes, l.State(1).Doubt.Kind)
}

// A truncated or deleted segment leaves no remains of its last flushes, so only the superblock shows the loss.
func TestAShortenedLastSegmentCausesADoubt(t *testing.T) {
	image, opt, at := unclosed(t, FsyncAlways)
	content, _ := image.Bytes("log/1.seg")
	for _, size := range []int{at - blockBytes, at, at + 600} {
		short := image.Clone()
		short.Put("log/1.seg", content[:size])
		l, _ := open(t, simOf(short), opt)
		assert.Equal(t, Tail, l.State(1).Doubt.Kind, "%d bytes", size)
	}

	disk := simOf(image)
	l, _ := open(t, disk, opt) // copies the last flush, so the first segment still reaches the watermark
	y := toy{g: 1, id: 9, h: l.State(1).Hard, terms: map[uint64]uint64{}, chains: map[uint64]uint64{}}
	flush(t, l, y.add("three"))
	image = disk.Durable()
	image.Delete("log/2.seg")
	l, _ = open(t, simOf(image), opt)
	assert.Equal(t, Tail, l.State(1).Doubt.Kind, "deleted")
}

// With the id of its predecessor in doubt, the next message of the leader would create the replica again, without its votes.
func TestAReplicaWhoseResetIsDamagedKeepsItsID(t *testing.T) {
	for _, off := range []int{9, recordHeader} { // in the header and in the data of the record
		disk, l, a := oneReplica(t)
		at := int(l.segment().end)
		flush(t, l, a.create(10))
		image := disk.Durable()
		image.Flip("log/1.seg", at+flushHeader+off, 1)
		l, _ = open(t, simOf(image), small(2))
		assert.Equal(t, uint64(10), l.State(1).Replica)
		assert.Equal(t, Votes, l.State(1).Doubt.Kind)
	}
}

func TestAnInstalledSnapshotDoesNotVouchForALostDoubt(t *testing.T) {
	disk, l, a := oneReplica(t)
	at := int(l.segment().end)
	flush(t, l, &Save{Group: 1, Doubt: &Doubt{Kind: Tail}, Hard: a.h})
	a.h.Last, a.h.Chain, a.terms[20], a.chains[20] = 20, 7, 1, 7
	installed, err := a.snap(disk, 20)
	require.NoError(t, err)
	installed.Reset = &Reset{Replica: 9, Point: installed.Snap.Point}
	flush(t, l, installed)
	image := disk.Durable()
	image.Flip("log/1.seg", at+flushHeader+9, 1)
	l, _ = open(t, simOf(image), small(2))
	assert.NotEqual(t, NoDoubt, l.State(1).Doubt.Kind)
}

func TestTheOnlyTableSurvivesTheLossOfTheSuperblock(t *testing.T) {
	disk := newSim()
	opt := small(1)
	opt.Short = true
	l, _ := open(t, disk, opt)
	a, b := newToy(1), newToy(2)
	flush(t, l, a.create(9), b.create(9))
	flush(t, l, a.vote(3)) // begins the second segment
	require.NoError(t, l.Clean())
	image := disk.Durable()
	require.Len(t, segmentsOf(image), 1)
	image.Delete(superName)
	l, _ = open(t, simOf(image), small(2))
	require.Equal(t, []Group{1, 2}, l.Groups())
	assert.Equal(t, a.h, l.State(1).Hard)
}

// The disk loses the write of a start to the superblock, which therefore still says that the log is closed.
func TestAPowerCutIsNoticedInSpiteOfAnOldSuperblock(t *testing.T) {
	disk := newSim()
	opt := small(1)
	opt.Fsync = FsyncEverySec
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	require.NoError(t, l.Close(""))
	old, _ := disk.Durable().Bytes(superName)
	l, _ = open(t, disk, opt)
	flush(t, l, a.add("lost"))
	image := disk.Durable()
	image.Put(superName, old)
	opt.Boot[0]++
	l, _ = open(t, simOf(image), opt)
	assert.Equal(t, Tail, l.State(1).Doubt.Kind)
}

// Without the watermark, the start writes the last flush again. Only that flush shows that the deleted entries are not needed.
func TestTheLossOfTheSuperblockAfterASnapshotIsNoDamage(t *testing.T) {
	disk := newSim()
	opt := small(1)
	opt.Short, opt.SegmentBytes = true, 4*blockBytes
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	for range 5 {
		flush(t, l, a.add("entry"))
	}
	s, err := a.snap(disk, a.h.Last)
	require.NoError(t, err)
	flush(t, l, s)
	require.NoError(t, l.Clean())
	image := disk.Durable()
	require.NotContains(t, image.Names(), "log/1.seg")
	image.Delete("super")
	l, rep := open(t, simOf(image), opt)
	assert.Empty(t, rep.Damages)
	assert.Equal(t, uint64(5), l.State(1).Floor.Index)
}
