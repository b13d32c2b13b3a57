package clustertest

import (
	"strings"
	"time"

	"duva/cluster/peer"
	"duva/persist/vfs"
)

// bandwidth is a rate in bytes per second, or 0 for unlimited.
type bandwidth int

// timeFor returns how long it takes to transfer n bytes.
func (b bandwidth) timeFor(n int) time.Duration {
	if b == 0 {
		return 0
	}
	return time.Duration(n) * time.Second / time.Duration(b)
}

// inlet is a server's inbound network link, which is shared by the frames from all other servers.
type inlet struct {
	rate    bandwidth
	latency time.Duration // one-way latency of each frame
	free    time.Duration // the time at which all data sent so far will have been transferred
	bytes   int           // total size of all frames so far
}

// carry returns how long a frame spends on the link. Only data frames queue behind each other, because on a real link
// they wait at their senders, and heartbeats overtake them.
func (in *inlet) carry(now time.Duration, purpose peer.Purpose, bytes int) time.Duration {
	in.bytes += bytes
	if purpose != peer.Data || in.rate == 0 {
		return in.latency
	}
	in.free = max(in.free, now) + in.rate.timeFor(bytes)
	return in.free - now + in.latency
}

// strikeBandwidth throttles a server's link or disk for up to four seconds.
func (w *World) strikeBandwidth(s *server) {
	rate, label := &s.inlet.rate, "narrow link"
	if !w.Plan.Volatile && w.OneIn(2) {
		rate, label = &s.diskRate, "narrow disk"
	}
	w.struck(s, label)
	*rate = 32 << 10 << w.Rand.IntN(6)
	w.After(w.upTo(4*time.Second), func() { *rate = 0 })
}

// pacedDisk is a server's disk, with writes throttled to server.diskRate, and snapshot I/O to server.snapRate.
type pacedDisk struct {
	*vfs.Sim
	s *server
}

// Open implements vfs.Disk.
func (d pacedDisk) Open(name string, mode vfs.Mode) (vfs.File, error) {
	if d.s.beforeOpen != nil {
		d.s.beforeOpen(name)
	}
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
