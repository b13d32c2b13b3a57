package driver

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver/changes"
	"duva/config"
)

// Feed follows the changes of one database, so that the affected keys can be invalidated. Origins share a feed if they
// follow the same URL by the same method. Each Redis origin has its own feed, because the feed's connection also
// carries that origin's stores.
//
// A feed also serves barriers, which are requests to wait until all earlier changes have been reported.
type Feed struct {
	Origins []*Origin // constant after the first call to Origin.Follow

	dial    Dialer
	running context.Context
	stop    context.CancelFunc
	start   sync.Once
	wake    chan struct{}         // signaled when the relay has work
	route   atomic.Pointer[route] // set by the latest RelayFrom

	mu        sync.Mutex
	open      int                         // number of origins not yet closed
	followers map[*Origin]origin.Follower // set by Origin.Follow, removed by Origin.Close
	relaying  bool                        // Relay is running and will complete the waiters
	waiters   []changes.Waiter            // barriers that Relay has not taken yet; bounded by origin.Barriers
	barrier   func(done func(error))      // see DivertBarriers
}

func followURL(s *config.Origin) string { return cmp.Or(s.FollowURL, s.URL) }

// join adds o to the feed of a matching earlier origin, or to a new feed.
func (d Driver) join(o *Origin, earlier []origin.Origin) (err error) {
	s := &o.Settings
	for _, e := range earlier {
		e, ok := e.(*Origin)
		if ok && s.Counts() && followURL(&e.Settings) == followURL(s) &&
			e.Settings.Follow == s.Follow && e.Settings.FollowLog == s.FollowLog {
			o.feed = e.feed
		}
	}
	if o.feed == nil {
		f := &Feed{wake: make(chan struct{}, 1), followers: map[*Origin]origin.Follower{}}
		f.running, f.stop = context.WithCancel(context.Background())
		if f.dial, err = d(f.running, followURL(s)); err != nil {
			f.stop()
			return err
		}
		o.feed = f
	}
	o.feed.Origins = append(o.feed.Origins, o)
	o.feed.open++
	return nil
}

// leave removes a closed origin. The last one to leave stops the feed.
func (f *Feed) leave(o *Origin) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.followers, o)
	if f.open--; f.open == 0 {
		f.stop()
	}
}

// Follow implements origin.Origin.
func (o *Origin) Follow(follower origin.Follower) {
	f := o.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	f.followers[o] = follower
	outbound.Signal(f.wake)
	f.start.Do(func() { go f.run() })
}

// Follower returns o's follower, or nil if o is not followed yet or is closed.
func (f *Feed) Follower(o *Origin) origin.Follower {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.followers[o]
}

// run follows the database, reconnecting after each failure, until the feed stops.
func (f *Feed) run() {
	var server string // the server that the previous connection reached
	for f.running.Err() == nil {
		c, err := f.dial()
		if err == nil {
			// If the address now leads to another server, replace the pooled connections right away, even if that
			// server can't be followed.
			if server != "" && server != serverOf(c) {
				f.replaceConnections()
			}
			server = serverOf(c)
			err = c.Follow(f)
			_ = c.Close()
		}
		f.Lost(err)
		outbound.Sleep(f.running, reconnectDelay)
	}
}

func (f *Feed) replaceConnections() {
	for _, o := range f.Origins {
		o.ReplaceConnections()
	}
}

// Lost tells the followers why changes are not being reported. Conn.Follow may call it before Relay.
func (f *Feed) Lost(err error) {
	for _, o := range f.Origins {
		if follower := f.Follower(o); follower != nil {
			follower.Lost(o.ClientError(err))
		}
	}
}

// Sync implements origin.Barriers.
func (o *Origin) Sync(done func(error)) { o.syncLookups(0, done) }

// CatchUp implements origin.Barriers.
func (o *Origin) CatchUp(done func(error)) { o.await(false, done) }

func (o *Origin) await(exact bool, done func(error)) {
	f := o.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.barrier != nil:
		go f.barrier(done)
	case !f.relaying:
		go done(origin.ErrUnfollowed)
	default:
		if r := f.route.Load(); r != nil {
			done = r.afterProbes(o, exact, done)
		}
		f.waiters = append(f.waiters, changes.Waiter{Origin: o.Index, Exact: exact, Done: done})
		outbound.Signal(f.wake)
	}
}

// DivertBarriers makes the given function handle all future barriers. It is for a Conn that does not call Relay.
func (f *Feed) DivertBarriers(to func(done func(error))) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.barrier = to
}

// takeWaiters removes and returns the new waiters, and sets whether the feed accepts more.
func (f *Feed) takeWaiters(relaying bool) []changes.Waiter {
	f.mu.Lock()
	defer f.mu.Unlock()
	waiters := f.waiters
	f.waiters, f.relaying = nil, relaying
	return waiters
}

// Fence returns the WAL position that a standby must have replayed before it may load key, or 0 if there is none.
func (o *Origin) Fence(key []byte) uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.fence.Of(key)
}

// Examiner is a Conn that can check in advance whether Follow would work.
type Examiner interface {
	// Examine returns an error, with advice, if o cannot be followed. It does not modify the database.
	Examine(l *Origin) error
}

// Examine runs Examiner on each origin, and returns the errors by index. Origins that follow no SQL database get nil.
func Examine(origins []origin.Origin) []error {
	errs := make([]error, len(origins))
	var feeds []*Feed
	var all sync.WaitGroup
	for _, o := range origins {
		if o, ok := o.(*Origin); ok && o.Settings.Follow && o.Settings.Counts() && !slices.Contains(feeds, o.feed) {
			feeds = append(feeds, o.feed)
			all.Go(func() { o.feed.examine(errs) })
		}
	}
	all.Wait()
	return errs
}

// examine stores the error for each of the feed's origins in errs.
func (f *Feed) examine(errs []error) {
	c, err := f.dial()
	if err == nil {
		defer c.Close()
	}
	for _, o := range f.Origins {
		errs[o.Index] = err
		if examiner, ok := c.(Examiner); ok {
			errs[o.Index] = examiner.Examine(o)
		}
	}
}
