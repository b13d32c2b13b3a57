package replica

import "duva/raft"

const (
	second = 1000 * raft.Millisecond

	// longestWait limits the wait of a write. Then it passes, even if the peer loses its stream by that.
	longestWait = second

	// Bytes of writes for each byte that the peer gets. A stream has its own share: see followerThrottle.follow.
	entryShare, fileShare = 0.5, 0.25

	// diskBurst is the most credit of a group with a disk.
	diskBurst = 4 << 20

	// mostSlowdown limits the factor by which a group with a disk slows its writes. A slower peer slows nobody.
	mostSlowdown = 8

	// loadRate is a low estimate of the bytes of a stream that a peer installs in a second.
	loadRate = 64 << 20
)

// followerThrottle slows the writes of one group while a follower catches up. A follower never does so while clients
// write faster than it receives, or if the log drops the entries after its snapshot before that has arrived. The group
// would then stay without that replica for as long as the load lasts.
//
// So while a leader has a raft.Laggard, it admits the writes of clients in proportion to the bytes that it sends to
// that peer. The windows of package raft tie these to the acknowledged bytes. No write waits longer than longestWait,
// and with a disk a very slow peer throttles nothing: see mostSlowdown.
type followerThrottle struct {
	peer       raft.ReplicaID // 0: no write has to wait
	credit     float64        // bytes that may be written; the last write may overdraw it
	chunkShare float64
	followed   raft.Time // the last call of follow

	period   period
	unslowed float64 // bytes of writes per second, in the last period in which none waited
	tooSlow  bool    // the peer of the last period would slow the writes by more than mostSlowdown
}

// period has the sums of about a second.
type period struct {
	began           raft.Time
	written, earned float64
	throttled       bool // there was a peer at the beginning
	waited          bool
}

// backlog describes the memory of a volatile group. It is zero for a group with a disk.
type backlog struct {
	bytes, free int
	data        int64 // the length of a stream, roughly
}

// follow updates the credit before writes are admitted. A stream earns half of the backlog over its whole length.
// A third is for bursts, and the time of the installation earns what is left.
func (p *followerThrottle) follow(now raft.Time, l raft.Laggard, b backlog) {
	most, share := float64(diskBurst), fileShare
	if b.bytes > 0 {
		most, share = float64(b.free)/3, min(entryShare, float64(b.bytes)/2/float64(b.data+1))
	}
	switch {
	case p.peer == 0 || p.tooSlow:
		p.credit = most
	case l.Installing:
		p.credit += float64(b.free) * seconds(now-p.followed) / (1 + float64(b.data)/loadRate)
	}
	p.peer, p.credit, p.chunkShare, p.followed = l.Replica, min(p.credit, most), share, now
	if b.bytes == 0 && now >= p.period.began+second {
		p.endPeriod(now)
	}
}

func seconds(d raft.Time) float64 { return float64(d) / float64(second) }

func (p *followerThrottle) endPeriod(now raft.Time) {
	length := seconds(now - p.period.began)
	if !p.period.waited {
		p.unslowed = p.period.written / length
	}
	p.tooSlow = p.period.throttled && p.period.earned/length*mostSlowdown < p.unslowed
	p.period = period{began: now, throttled: p.peer != 0}
}

// sent adds the credit for a message to the peer.
func (p *followerThrottle) sent(m *raft.Message) {
	earned := float64(len(m.Data)) * p.chunkShare
	for i := range m.Entries {
		earned += float64(len(m.Entries[i].Data)) * entryShare
	}
	p.credit += earned
	p.period.earned += earned
}

// admit reports whether a write may enter the log now, and charges it if so. An overdue write leaves no debt.
func (p *followerThrottle) admit(now raft.Time, s *submitted) bool {
	bytes := float64(len(s.Data))
	switch {
	case p.peer == 0 || p.tooSlow:
	case p.credit > 0:
		p.credit -= bytes
	case now >= s.since+longestWait:
		p.credit = 0
	default:
		p.period.waited = true
		return false
	}
	p.period.written += bytes
	return true
}

// followLaggard updates the throttle. driver.stepped is at most a heartbeat old on a leader, and cheaper than the
// clock.
func (g *group) followLaggard() {
	v, l := g.driver.host.volatile, g.m.Laggard()
	var b backlog
	if v != nil {
		b = backlog{bytes: max(1, l.Backlog), free: max(0, l.Backlog-g.m.Bytes()), data: v.data}
	}
	g.throttle.follow(g.driver.stepped, l, b)
}

// admits reports whether a write may go to the machine now. It also waits for long entries before it: after a refusal,
// its node would encode and send it again and again.
func (g *group) admits(s *submitted) bool {
	return !g.m.TailWaits(s.Data) && g.throttle.admit(g.driver.stepped, s)
}
