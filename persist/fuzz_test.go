package persist

import (
	"errors"
	"reflect"
	"slices"
	"testing"
)

// FuzzDamagedSegment replaces a segment, or a part of one, by any bytes.
func FuzzDamagedSegment(f *testing.F) {
	image, want, texts := someLog(&testing.T{}, FsyncAlways)
	names := segmentsOf(image)
	content, _ := image.Bytes(names[0])
	f.Add(uint8(0), uint32(0), content)
	f.Add(uint8(1), uint32(4096), []byte("x"))
	f.Add(uint8(2), uint32(8192), make([]byte, 4096))
	f.Fuzz(func(t *testing.T, which uint8, off uint32, over []byte) {
		name := names[int(which)%len(names)]
		content, _ := image.Bytes(name)
		off %= uint32(len(content)) + 1
		damaged := image.Clone()
		damaged.Put(name, slices.Concat(content[:off], over, content[min(len(content), int(off)+len(over)):]))
		if _, _, err := checkStart(damaged, want, texts); err != nil && !errors.Is(err, ErrForeign) && !errors.Is(err, ErrVersion) {
			t.Fatal(err)
		}
	})
}

// FuzzRecords writes a flush with any records, whose checksums are valid.
func FuzzRecords(f *testing.F) {
	for kind := range recordKinds {
		f.Add([]byte{byte(kind), 0, 1, 1, 1, 3, 'a', 'b', 'c', byte(recHard), 0, 1, 2, 1, 0})
	}
	f.Add(slices.Concat([]byte{byte(recReset), 0, 5, 0, 0, 28}, make([]byte, 28), []byte{byte(recHard), 0, 5, 0, 0, 32}, make([]byte, 32)))
	f.Fuzz(func(t *testing.T, p []byte) {
		disk := newSim()
		l, _, err := Open(disk, small(1))
		if err != nil {
			t.Fatal(err)
		}
		a := newToy(1)
		l.Append(a.create(9))
		l.Append(a.add("one", "two"))
		if err := l.Flush(); err != nil {
			t.Fatal(err)
		}
		h := flushHead{salt: l.segment().salt, number: l.number + 1, synced: 1, groups: 2, life: 1}
		buf := make([]byte, flushHeader)
		for len(p) >= 6 && h.records < 100 {
			at := len(buf)
			buf = appendRecord(buf, recordKind(p[0]), p[1], Group(p[2]), uint64(p[3]), uint64(p[4]))
			n := min(int(p[5]), len(p)-6)
			buf = seal(append(buf, p[6:6+n]...), at)
			p, h.records = p[6+n:], h.records+1
		}
		buf = sealFlush(buf, &h, l.segment().number, l.segment().end)
		if err := l.segment().file.Allocate(l.segment().end + int64(len(buf))); err != nil {
			t.Fatal(err)
		}
		if _, err := l.segment().file.WriteAt(buf, l.segment().end); err != nil {
			t.Fatal(err)
		}
		disk.Kill()
		l, _, err = Open(disk, small(2))
		var d *Damage
		if errors.As(err, &d) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, g := range l.Groups() {
			if l.State(g).Doubt.Kind == Votes {
				continue
			}
			if _, _, err := l.Load(g, l.State(g).Floor.Index, 1000); err != nil && !errors.As(err, &d) {
				t.Fatal(err) // the chain in a truncate record may be wrong here
			}
		}
		want := states(l)
		disk.Kill()
		if l, _, err = Open(disk, small(3)); err != nil || !reflect.DeepEqual(want, states(l)) {
			t.Fatalf("%v: wrote %+v, but found %+v after a restart", err, want, states(l))
		}
	})
}
