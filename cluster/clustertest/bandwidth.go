package clustertest

import (
	"strings"
	"time"

	"duva/cluster/peer"
	"duva/persist/vfs"
)

// bandwidth is a number of bytes per second. 0 means that there is no limit.
type bandwidth int

// timeFor returns the time that n bytes need.
func (b bandwidth) timeFor(n int) time.Duration {
	if b == 0 {
		return 0
	}
	return time.Duration(n) * time.Second / time.Duration(b)
}

// inlet is the link over which a server receives the frames of all others.
type inlet struct {
	rate    bandwidth
	latency time.Duration // of each frame, in one direction
	free    time.Duration // when the link has carried all data so far
	bytes   int           // of all frames so far
}

// carry returns the time that a frame spends on the link. Heartbeats overtake the data, which waits at its senders.
func (in *inlet) carry(now time.Duration, purpose peer.Purpose, bytes int) time.Duration {
	in.bytes += bytes
	if purpose != peer.Data || in.rate == 0 {
		return in.latency
	}
	in.free = max(in.free, now) + in.rate.timeFor(bytes)
	return in.free - now + in.latency
}

// strikeBandwidth limits the link or the disk of a server for some seconds.
func (w *World) strikeBandwidth(s *server) {
	rate, fault := &s.inlet.rate, "narrow link"
	if !w.Plan.Volatile && w.OneIn(2) {
		rate, fault = &s.diskRate, "narrow disk"
	}
	w.struck(s, fault)
	*rate = 32 << 10 << w.Rand.IntN(6)
	w.After(w.upTo(4*time.Second), func() { *rate = 0 })
}

// pacedDisk is the disk of a server, with writes that take the time of server.diskRate.
type pacedDisk struct {
	*vfs.Sim
	s *server
}

// Open implements vfs.Disk.
func (d pacedDisk) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := d.Sim.Open(name, mode)
	return d.paced(name, f, err)
}

// OpenNew implements vfs.Disk.
func (d pacedDisk) OpenNew(name, model string) (vfs.File, error) {
	f, err := d.Sim.OpenNew(name, model)
	return d.paced(name, f, err)
}

func (d pacedDisk) paced(name string, f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return pacedFile{f, d.s, strings.HasPrefix(name, "snap/")}, nil
}

type pacedFile struct {
	vfs.File
	s        *server
	snapshot bool
}

// ReadAt implements vfs.File.
func (f pacedFile) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.File.ReadAt(p, off)
	if f.snapshot {
		f.s.w.Spend(f.s.snapRate.timeFor(n))
	}
	return n, err
}

// WriteAt implements vfs.File.
func (f pacedFile) WriteAt(p []byte, off int64) (int, error) {
	f.s.w.Spend(f.s.diskRate.timeFor(len(p)))
	if f.snapshot {
		f.s.w.Spend(f.s.snapRate.timeFor(len(p)))
	}
	return f.File.WriteAt(p, off)
}
