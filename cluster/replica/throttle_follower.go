package replica

import "duva/raft"

const (
	second = 1000 * raft.Millisecond

	// maxWait limits how long a write is throttled. After that it is admitted, even if the lagging peer's snapshot
	// stream must be aborted as a result.
	maxWait = second

	// How many bytes clients may write for each byte of entries, or of a snapshot file, sent to the peer. The share for
	// a stream (the snapshot of a volatile group, which has no disk) is computed in followerThrottle.follow.
	entryShare, fileShare = 0.5, 0.25

	// diskBurst is the maximum credit of a group with a disk.
	diskBurst = 4 << 20

	// maxSlowdown limits the factor by which a group with a disk slows its writes. A peer that is even slower doesn't
	// throttle writes at all.
	maxSlowdown = 8

	// loadRate is a conservative estimate of how many bytes of a stream a peer installs per second.
	loadRate = 64 << 20
)

// followerThrottle slows a group's writes while a follower catches up. A follower can never catch up if clients write
// faster than it receives data, or if the log drops the entries after its snapshot before the snapshot has arrived. The
// group would then be missing that replica for as long as the load lasts.
//
// So while a leader has a raft.Laggard, it admits client writes in proportion to the bytes that it sends to that peer.
// Raft's flow control windows tie those to the bytes acknowledged. No write waits longer than maxWait, and with a disk,
// a very slow peer doesn't throttle anything; see maxSlowdown.
type followerThrottle struct {
	peer       raft.ReplicaID // the lagging peer, or 0 if writes are not throttled
	credit     float64        // bytes that may be written; the last write may overdraw it
	chunkShare float64
	followed   raft.Time // when follow was last called

	period     period
	normalRate float64 // bytes written per second in the last period in which no write had to wait
	tooSlow    bool    // the last period's peer would slow writes by more than maxSlowdown
}

// period holds totals for about one second.
type period struct {
	began           raft.Time
	written, earned float64
	throttled       bool // there was a lagging peer at the start of the period
	waited          bool
}

// backlog describes a volatile group's memory for entries. It is zero for a group with a disk.
type backlog struct {
	bytes, free int
	data        int64 // the size of all the node's data, used as an estimate of a stream's size
}

// follow updates the credit before writes are admitted. In a volatile group:
//
//   - Sending a whole stream earns up to half of the backlog's size as credit.
//   - While the peer installs the stream, credit accrues at a rate that would fill the free backlog in the estimated
//     installation time.
//   - Unused credit is capped at a third of the free backlog.
func (p *followerThrottle) follow(now raft.Time, l raft.Laggard, b backlog) {
	maxCredit, share := float64(diskBurst), fileShare
	if b.bytes > 0 {
		maxCredit, share = float64(b.free)/3, min(entryShare, float64(b.bytes)/2/float64(b.data+1))
	}
	switch {
	case p.peer == 0 || p.tooSlow:
		p.credit = maxCredit
	case l.Installing:
		p.credit += float64(b.free) * seconds(now-p.followed) / (1 + float64(b.data)/loadRate)
	}
	p.peer, p.credit, p.chunkShare, p.followed = l.Replica, min(p.credit, maxCredit), share, now
	if b.bytes == 0 && now >= p.period.began+second {
		p.endPeriod(now)
	}
}

func seconds(d raft.Time) float64 { return float64(d) / float64(second) }

func (p *followerThrottle) endPeriod(now raft.Time) {
	length := seconds(now - p.period.began)
	if !p.period.waited {
		p.normalRate = p.period.written / length
	}
	p.tooSlow = p.period.throttled && p.period.earned/length*maxSlowdown < p.normalRate
	p.period = period{began: now, throttled: p.peer != 0}
}

// sent adds the credit earned by sending m to the peer.
func (p *followerThrottle) sent(m *raft.Message) {
	earned := float64(len(m.Data)) * p.chunkShare
	for i := range m.Entries {
		earned += float64(len(m.Entries[i].Data)) * entryShare
	}
	p.credit += earned
	p.period.earned += earned
}

// admit reports whether a write may enter the log now, and if so, charges it against the credit. A write that is
// admitted because it timed out leaves no debt.
func (p *followerThrottle) admit(now raft.Time, s *submitted) bool {
	bytes := float64(len(s.Data))
	switch {
	case p.peer == 0 || p.tooSlow:
	case p.credit > 0:
		p.credit -= bytes
	case now >= s.since+maxWait:
		p.credit = 0
	default:
		p.period.waited = true
		return false
	}
	p.period.written += bytes
	return true
}

// followLaggard updates the throttle. It uses driver.stepped, which is cheaper than reading the clock, and at most one
// heartbeat old on a leader.
func (g *group) followLaggard() {
	v, l := g.driver.host.volatile, g.m.Laggard()
	var b backlog
	if v != nil {
		b = backlog{bytes: max(1, l.Backlog), free: max(0, l.Backlog-g.m.Bytes()), data: v.data}
	}
	g.throttle.follow(g.driver.stepped, l, b)
}

// admits reports whether a write may go to the Raft machine now. Besides the throttle, a write waits while the pending
// entries ahead of it leave no room; see raft.Machine.TailWaits. Rejecting the write instead would make its sender
// encode and send it again and again.
func (g *group) admits(s *submitted) bool {
	return !g.m.TailWaits(s.Data) && g.throttle.admit(g.driver.stepped, s)
}
