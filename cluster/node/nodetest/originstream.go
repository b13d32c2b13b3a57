package nodetest

import (
	"errors"
	"slices"

	"duva/cluster/origin"
)

// Notices simulates the connection on which a database streams its commits to one node. As in logical replication, a
// commit may enter the stream before it is visible to loads. Its notice and all later ones are held back until it is.
// Notices implements origin.Barriers.
type Notices struct {
	Later   func(f func())                       // calls f after the connection's latency
	Sending func(keys [][]byte) (handled func()) // optional; observes each notice, where nil keys means all keys
	Stalled bool                                 // nothing arrives, although the connection seems up; see Resume
	Syncs   int                                  // number of calls to Sync

	follower origin.Follower // nil until Follow is called
	link     int             // number of the current connection, or 0 while disconnected
	links    int
	waiting  []*announcement
	sending  bool // a notice is in flight or is being handled by the node
}

// announcement is a commit or a barrier.
type announcement struct {
	key     []byte
	visible bool
	passed  func(error) // the callback, if this is a barrier
}

// Follow implements origin.Origin.
func (n *Notices) Follow(f origin.Follower) {
	n.follower, n.link, n.waiting = f, 0, nil
	n.connect()
}

func (n *Notices) connect() {
	n.Later(func() {
		n.links++
		n.link, n.sending = n.links, true
		n.follower.Began(n.handled(nil))
	})
}

// Cut drops the connection. If there was one, Cut then runs the callback, which must call connect after a delay.
func (n *Notices) Cut(after func(connect func())) {
	if n.link == 0 {
		return
	}
	lost := n.waiting
	n.link, n.waiting = 0, nil
	n.follower.Lost(errors.New("connection reset"))
	for _, a := range lost {
		if a.passed != nil {
			a.passed(origin.ErrUnfollowed)
		} else if !a.visible {
			n.waiting = append(n.waiting, a)
		}
	}
	after(n.connect)
}

// Announce reports a commit. The caller must call visible once loads can see that commit.
func (n *Notices) Announce(key string) (visible func()) {
	a := &announcement{key: []byte(key)}
	n.waiting = append(n.waiting, a)
	return func() {
		a.visible = true
		if n.link == 0 { // the notice is lost
			n.waiting = slices.DeleteFunc(n.waiting, func(other *announcement) bool { return other == a })
		}
		n.send()
	}
}

// Sync implements origin.Barriers.
func (n *Notices) Sync(done func(error)) {
	n.Syncs++
	n.CatchUp(done)
}

// CatchUp implements origin.Barriers.
func (n *Notices) CatchUp(done func(error)) {
	if n.link == 0 {
		done(origin.ErrUnfollowed)
		return
	}
	n.waiting = append(n.waiting, &announcement{visible: true, passed: done})
	n.send()
}

// Resume ends a stall.
func (n *Notices) Resume() {
	n.Stalled = false
	n.send()
}

// send delivers the next barrier, or the visible commits that precede it, once the node has handled all earlier
// notices.
func (n *Notices) send() {
	if n.sending || n.Stalled || n.link == 0 || len(n.waiting) == 0 || !n.waiting[0].visible {
		return
	}
	n.sending = true
	link := n.link
	n.Later(func() {
		if link != n.link {
			return
		}
		if passed := n.waiting[0].passed; passed != nil {
			n.waiting, n.sending = n.waiting[1:], false
			passed(nil)
			n.send()
			return
		}
		var keys [][]byte
		for len(n.waiting) > 0 && n.waiting[0].visible && n.waiting[0].passed == nil {
			keys, n.waiting = append(keys, n.waiting[0].key), n.waiting[1:]
		}
		n.follower.Changed(keys, n.handled(keys))
	})
}

// handled returns the callback that the node calls when it has handled a notice.
func (n *Notices) handled(keys [][]byte) func() {
	link, observed := n.link, func() {}
	if n.Sending != nil {
		observed = n.Sending(keys)
	}
	return func() {
		observed()
		if link == n.link {
			n.sending = false
			n.send()
		}
	}
}
