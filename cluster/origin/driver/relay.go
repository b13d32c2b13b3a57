package driver

import (
	"crypto/rand"
	"sync"
	"sync/atomic"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver/changes"
)

const (
	allOrigins  = ^changes.OriginSet(0)
	guardPeriod = time.Second

	// gatherTime is the pause between batches while no barrier token (see Source.Mark) is in flight. Batching commits
	// saves work, in the database too.
	gatherTime     = 5 * time.Millisecond
	busyGatherTime = 25 * time.Millisecond // replaces gatherTime while relay.busy is set

	// Polling for a commit to become visible backs off exponentially between these limits.
	minPoll = 100 * time.Microsecond
	maxPoll = 50 * time.Millisecond
)

// relay passes the commits of a Source to the followers of a feed. A separate goroutine reads them, so that the
// database never waits for the cache.
type relay struct {
	feed      *Feed
	source    Source
	reporters []*reporter
	barriers  changes.Barriers
	guardAt   time.Time     // when Source.Guard is next due
	guarded   bool          // Source.Guard has run, so all origins are due for inspection
	poll      time.Duration // delay before the next Source.Visible; 0 if no commit is waiting

	busy    atomic.Bool   // the database commits at a high rate; see changes.CommitRate
	hurried atomic.Bool   // a barrier token is in flight
	hurry   chan struct{} // interrupts the reader's pause

	mu    sync.Mutex
	queue changes.Queue
	ended error // why the reader stopped
}

// Relay reports the commits of a source until it fails. Conn.Follow calls it.
func (f *Feed) Relay(source Source) error {
	r := &relay{feed: f, source: source, hurry: make(chan struct{}, 1)}
	shared := newSharing(source)
	for _, o := range f.Origins {
		o.ReplaceConnections() // after a failover, the pool may still be connected to the old server
		pattern := origin.NewPattern(o.Settings.Pattern)
		r.reporters = append(r.reporters, &reporter{origin: o, source: source, sharing: shared, pattern: pattern})
	}
	defer func() {
		r.barriers.Add(f.takeWaiters(false)...)
		r.barriers.Fail(allOrigins, origin.ErrUnfollowed)
	}()
	go r.read()
	for {
		if err := r.step(); err != nil {
			return err
		}
		select {
		case <-f.wake:
		case <-time.After(r.pause()):
		case <-f.running.Done():
			return origin.ErrClosed
		}
	}
}

// read fills the queue until the source fails.
func (r *relay) read() {
	alarm := time.AfterFunc(0, func() { outbound.Signal(r.feed.wake) })
	var alarmAt time.Time // when alarm was last set to fire
	var rate changes.CommitRate
	for {
		commits, more, err := r.source.Read()
		r.busy.Store(rate.Add(commits, time.Now()))
		gather := gatherTime
		if r.busy.Load() {
			gather = busyGatherTime
		}
		r.mu.Lock()
		for i := 0; i < len(commits) && err == nil; i++ {
			err = r.queue.Push(commits[i])
		}
		r.ended = err
		r.mu.Unlock()
		switch {
		case err != nil:
			outbound.Signal(r.feed.wake)
			return
		case len(commits) == 0:
		case r.hurried.Load():
			outbound.Signal(r.feed.wake)
		case !more: // let the next commits accumulate in the socket
			outbound.Signal(r.feed.wake)
			select {
			case <-r.hurry:
			case <-time.After(gather):
			}
		case time.Since(alarmAt) >= 0: // let the commits accumulate in the queue
			pause := max(0, gather-time.Since(alarmAt))
			alarmAt = time.Now().Add(pause)
			alarm.Reset(pause)
		}
	}
}

// step does all work that is due.
func (r *relay) step() error {
	if err := r.guard(); err != nil {
		return err
	}
	periodic := r.guarded
	r.guarded = false
	if periodic {
		r.barriers.Tick()
	}
	if err := r.sendBarrier(); err != nil {
		return err
	}
	batch, err := r.nextBatch()
	if err != nil {
		return err
	}
	exact := r.barriers.Pass(batch)
	r.hurried.Store(r.barriers.AwaitsToken())
	var unfollowed, unreported changes.OriginSet
	for _, rep := range r.reporters {
		// Reporting to all origins may take a while, and the database may drop the stream if Source.Guard stops
		// running.
		if err := r.guard(); err != nil {
			return err
		}
		index, follower := rep.origin.Index, r.feed.Follower(rep.origin)
		if follower != nil {
			if err := rep.report(follower, &batch, periodic || batch.Doubt || exact.Has(index)); err != nil {
				return err
			}
		}
		if follower == nil || rep.status.Err != nil {
			unfollowed.Add(index)
		}
		rep.all.Wanted = rep.all.Wanted && follower != nil
		if rep.all.Wanted {
			unreported.Add(index)
		}
	}
	r.barriers.Fail(unfollowed, origin.ErrUnfollowed)
	r.barriers.Release(unreported)
	return nil
}

// guard calls Source.Guard if that is due.
func (r *relay) guard() error {
	if time.Now().Before(r.guardAt) {
		return nil
	}
	err := r.source.Guard()
	r.guardAt, r.guarded = time.Now().Add(guardPeriod), true
	return err
}

// sendBarrier assigns the new waiters a log position or a token to wait for.
func (r *relay) sendBarrier() error {
	r.barriers.Add(r.feed.takeWaiters(true)...)
	switch needsToken, needsPosition := r.barriers.Needs(); {
	case needsPosition:
		position, err := r.source.Flushed()
		if position != 0 || err != nil {
			r.barriers.Sent("", position)
			return err
		}
	case !needsToken:
		return nil
	}
	token := rand.Text()
	r.barriers.Sent(token, 0)
	r.hurried.Store(true)
	outbound.Signal(r.hurry)
	refused, err := r.source.Mark(token)
	if refused != nil && err == nil {
		r.barriers.Fail(allOrigins, refused)
	}
	return err
}

// nextBatch takes the visible commits from the queue.
func (r *relay) nextBatch() (changes.Batch, error) {
	r.mu.Lock()
	uncertain, err := r.queue.Uncertain(), r.ended
	r.mu.Unlock()
	visible := func(uint64) bool { return false }
	if uncertain && err == nil {
		visible, err = r.source.Visible()
	}
	if err != nil {
		return changes.Batch{}, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	batch := r.queue.Pop(visible)
	switch {
	case !r.queue.Uncertain():
		r.poll = 0
	case r.busy.Load() && !r.hurried.Load(): // the next batch checks visibility anyway
		r.poll = maxPoll
	case r.poll == 0 || batch.End != 0:
		r.poll = minPoll
	default:
		r.poll = min(2*r.poll, maxPoll)
	}
	return batch, nil
}

// pause returns the time until the next work is due.
func (r *relay) pause() time.Duration {
	pause := time.Until(r.guardAt)
	if r.poll > 0 {
		pause = min(pause, r.poll)
	}
	for _, rep := range r.reporters {
		if rep.all.Wanted {
			pause = min(pause, time.Until(rep.all.Next()))
		}
	}
	return pause
}
