package driver

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"duva/cluster/internal/origincache/driver/changes"
	"duva/cluster/internal/origincache/freshness"
	"duva/cluster/internal/outbound"
	"duva/cluster/origin"
	"duva/config"
)

// Feed follows the changes of one database, for all lines that follow it with the same URL and in the same way. Each
// line with a Redis has a feed of its own, because that connection also takes its stores.
type Feed struct {
	Lines []*Line // constant once the first of them follows

	dial    Dialer
	running context.Context
	stop    context.CancelFunc
	start   sync.Once
	wake    chan struct{}         // has a value if the relay has work
	route   atomic.Pointer[route] // of the last RelayFrom

	mu        sync.Mutex
	open      int                       // lines that are not closed
	followers map[*Line]origin.Follower // of the lines between their Follow and their Close
	relaying  bool                      // Relay runs, and will end the waiters
	waiters   []changes.Waiter          // that the relay has not seen; see freshness.Barriers for the bound
	barrier   func(done func(error))    // see DivertBarriers
}

func followURL(s *config.Origin) string { return cmp.Or(s.FollowURL, s.URL) }

// join adds a line to the feed of an earlier one, or to a new feed.
func (d Driver) join(l *Line, earlier []origin.Origin) (err error) {
	s := &l.Settings
	for _, e := range earlier {
		e, ok := e.(*Line)
		if ok && s.Counts() && followURL(&e.Settings) == followURL(s) &&
			e.Settings.Follow == s.Follow && e.Settings.FollowLog == s.FollowLog {
			l.feed = e.feed
		}
	}
	if l.feed == nil {
		f := &Feed{wake: make(chan struct{}, 1), followers: map[*Line]origin.Follower{}}
		f.running, f.stop = context.WithCancel(context.Background())
		if f.dial, err = d(f.running, followURL(s)); err != nil {
			f.stop()
			return err
		}
		l.feed = f
	}
	l.feed.Lines = append(l.feed.Lines, l)
	l.feed.open++
	return nil
}

// leave removes a closed line. The last one ends the connections.
func (f *Feed) leave(l *Line) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.followers, l)
	if f.open--; f.open == 0 {
		f.stop()
	}
}

// Follow implements origin.Origin.
func (l *Line) Follow(follower origin.Follower) {
	f := l.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	f.followers[l] = follower
	outbound.Signal(f.wake)
	f.start.Do(func() { go f.run() })
}

// Follower returns the follower of a line, or nil if it has none yet or is closed.
func (f *Feed) Follower(l *Line) origin.Follower {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.followers[l]
}

// run follows with one connection after the other.
func (f *Feed) run() {
	var server string // of the last connection
	for f.running.Err() == nil {
		c, err := f.dial()
		if err == nil {
			if server != "" && server != serverOf(c) { // the pools move even if the new server cannot be followed
				f.replaceConnections()
			}
			server = serverOf(c)
			err = c.Follow(f)
			_ = c.Close()
		}
		f.Lost(err)
		outbound.Sleep(f.running, followAgain)
	}
}

func (f *Feed) replaceConnections() {
	for _, l := range f.Lines {
		l.ReplaceConnections()
	}
}

// Lost tells the followers why no changes are reported. Conn.Follow may call it before Relay.
func (f *Feed) Lost(err error) {
	for _, l := range f.Lines {
		if follower := f.Follower(l); follower != nil {
			follower.Lost(l.Reason(err))
		}
	}
}

// Sync implements freshness.Barriers.
func (l *Line) Sync(done func(error)) { l.syncLookups(0, done) }

// CatchUp implements freshness.Barriers.
func (l *Line) CatchUp(done func(error)) { l.await(false, done) }

func (l *Line) await(exact bool, done func(error)) {
	f := l.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.barrier != nil:
		go f.barrier(done)
	case !f.relaying:
		go done(freshness.ErrUnfollowed)
	default:
		if r := f.route.Load(); r != nil {
			done = r.confirmed(l, exact, done)
		}
		f.waiters = append(f.waiters, changes.Waiter{Line: l.Number, Exact: exact, Done: done})
		outbound.Signal(f.wake)
	}
}

// DivertBarriers passes all further barriers to a function, for a Conn that does not call Relay.
func (f *Feed) DivertBarriers(to func(done func(error))) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.barrier = to
}

// takeWaiters removes and returns the new waiters. relaying says whether further ones are accepted.
func (f *Feed) takeWaiters(relaying bool) []changes.Waiter {
	f.mu.Lock()
	defer f.mu.Unlock()
	waiters := f.waiters
	f.waiters, f.relaying = nil, relaying
	return waiters
}

// Fence returns the position in the log that a standby must have replayed before it may load a key, or 0.
func (l *Line) Fence(key []byte) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.fence.Of(key)
}

// Examiner is a Conn that can tell beforehand whether Follow would work.
type Examiner interface {
	// Examine returns the reason why a line cannot be followed, with the cure, or nil. It changes nothing.
	Examine(l *Line) error
}

// Examine returns the result of Examiner for each origin. It is nil for one that follows no database.
func Examine(origins []origin.Origin) []error {
	faults := make([]error, len(origins))
	var feeds []*Feed
	var all sync.WaitGroup
	for _, o := range origins {
		if l, ok := o.(*Line); ok && l.Settings.Follow && l.Settings.Counts() && !slices.Contains(feeds, l.feed) {
			feeds = append(feeds, l.feed)
			all.Go(func() { l.feed.examine(faults) })
		}
	}
	all.Wait()
	return faults
}

// examine sets the faults of the feed's lines.
func (f *Feed) examine(faults []error) {
	c, err := f.dial()
	if err == nil {
		defer c.Close()
	}
	for _, l := range f.Lines {
		faults[l.Number] = err
		if examiner, ok := c.(Examiner); ok {
			faults[l.Number] = examiner.Examine(l)
		}
	}
}
