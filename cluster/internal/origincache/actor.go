package origincache

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cluster/origin"
	"duva/config"
)

// originActor stands between the shard actors and one origin. The origin may be slow or down, and a restarted database
// would collapse under all the loads that have piled up. So shard actors never call it. They send their loads and
// stores to this actor, whose circuit breaker lets them fail at once during an outage, and passes more and more of them
// on while the origin recovers.
//
// Mailbox: the shard actors bound the number of loads, each of which is in it once at a time. Each of them, and each
// backlog, has one store. The breaker bounds the number of probes, and mostChecks that of checks.
type originActor struct {
	engine  *Engine
	ref     actor.Ref[originMessage]
	cfg     *config.Origin
	id      int // see Engine
	port    origin.Origin
	breaker origin.Breaker
	waiting []*loadedKey // loads that begin when others have ended
	size    int64        // of the largest values lately: see measure
	again   bool         // a beginAgain is on its way
	stores  []*storeRequest
	last    error // the error of the last failure
	guessed bool  // a warning has said that a column counts as the TTL although the settings do not name it
	partial bool  // a warning has said that a value lacks rows or columns

	fresh     freshnessState
	relisting relisting
	witnesses origin.Witnesses
	heard     time.Duration // when the last load, store or check ended
	briefest  time.Duration // the shortest lifetime that the origin has given to a value; 0: none
	checks    int           // in flight
	probing   bool          // a probeAgain is on its way
	suspect   bool          // the last load, store or check has failed, so the next check does not wait for idle time
	verifying bool          // a probe decides whether the origin is down: see keyEnded

	leaving    bool  // an ORIGIN REMOVE waits for the last writes; changes only while all shard actors are held
	completing bool  // an ORIGIN REMOVE makes sure that the cache has all keys; the same
	filled     int64 // outdated when the last whole ORIGIN FILL began that has succeeded; of the node actor

	// Other actors may use the following, too.
	failingSince atomic.Int64               // Unix milliseconds: see noteFailing; 0: the origin works
	cachedUntil  atomic.Int64               // the last deadline of a value of the origin in the cache
	example      atomic.Pointer[origin.Key] // a key of such a value; not nil if cachedUntil is set
	warmed       atomic.Bool                // an ORIGIN FILL of all keys has begun
	indexed      atomic.Bool                // a search index has needed a key
	gaps         atomic.Int64               // how often keys may have left the cache, apart from evicted and stale ones
	removed      atomic.Bool                // see removal
	warned       atomic.Int64               // when refusedLater has logged something; 0: never

	// Other actors may read the following faults, for INFO and ORIGIN LIST. Each is nil if there is none.
	shown      atomic.Pointer[outage] // the origin is down
	unstored   atomic.Pointer[outage] // the last store has failed
	unfollowed atomic.Pointer[string] // the reason why it does not report changes although it should
	unreadable atomic.Pointer[string] // the fault of the setup for which the last load was refused

	// Other actors may use the following figures, too.
	found, absent, failed atomic.Int64 // loads by result
	joined                atomic.Int64 // clients that have joined a load
	took                  atomic.Int64 // microseconds of all loads
	notices               atomic.Int64 // keys that others have changed in the origin
	stale                 atomic.Int64 // how often a value was kept longer because the origin is down
	outdated              atomic.Int64 // how often a value has become a stale copy
	written, refused      atomic.Int64 // changes that the origin has accepted, and has refused
	unsent                atomic.Int64 // changes that it does not have yet
	unsentBytes, age      atomic.Int64 // with `write behind`: see Engine.PublishBacklogs
	setAside              atomic.Int64 // refused writes in the logs that this node leads
	backlog               atomic.Int64 // bytes of the unsent writes in all logs, also in those that another node leads
}

// originMessage is a message to an originActor: wantedKey, endedLoad, endedProbe, probeAgain, beginAgain,
// *storeRequest, endedStore or originTask.
type originMessage interface{ toOrigin() }

// wantedKey asks for a key. The originActor completes the loadedKey and sends it back to the shard actor.
type wantedKey struct{ *loadedKey }

// endedLoad has the result of the port.
type endedLoad struct {
	*loadedKey
	began time.Duration
}

// originTask is a function that runs in a turn of the actor.
type originTask func()

func (wantedKey) toOrigin()  {}
func (endedLoad) toOrigin()  {}
func (originTask) toOrigin() {}

// outage is the time since which an origin is down, and the error.
type outage struct {
	since time.Duration
	err   string
}

// load asks the actor to load a key. It is called in a turn of a shard actor.
func (a *originActor) load(m *loadedKey) { a.certain(a.ref.TellNext(wantedKey{m})) }

// after runs a task after a pause, unless stop is called first. Any goroutine may call it.
func (a *originActor) after(pause time.Duration, t originTask) (stop func()) {
	return actor.After(a.engine.sys, pause, a.ref, originMessage(t))
}

// certain stops the node if an actor has refused a message about a load, because clients would wait for ever.
func (a *originActor) certain(taken bool) {
	if !taken && !a.engine.sys.Stopped() {
		panic(fmt.Sprintf("node: a mailbox is too small for the loads of %s", a.cfg.Pattern))
	}
}

// Receive implements actor.Receiver.
func (a *originActor) Receive(m originMessage) {
	now := a.engine.sys.Elapsed()
	switch m := m.(type) {
	case wantedKey:
		m.asked = now
		a.waiting = append(a.waiting, m.loadedKey)
	case beginAgain:
		a.again = false
	case endedLoad:
		a.measure(m.loadedKey)
		a.count(m, now)
		a.answer(m.loadedKey)
	case endedProbe:
		a.probeEnded(&m, now)
	case probeAgain:
		a.probeAgain(now)
	case *storeRequest:
		a.stores = append(a.stores, m)
	case endedStore:
		a.storeEnded(m, now)
	case originTask:
		m()
	}
	a.beginStores(now)
	a.begin(now)
}

// begin passes the waiting loads to the origin, as many as the breaker allows.
func (a *originActor) begin(now time.Duration) {
	for len(a.waiting) > 0 && !a.awaitsBudget(now) {
		permission := a.breaker.Begin(now)
		if permission == origin.Later {
			return
		}
		m := a.next()
		if permission != origin.Now {
			a.witnesses.Wanted(m.load.Key)
			if permission == origin.Probe {
				a.probeNext()
			}
			m.err = a.last
			a.failed.Add(1)
			a.answer(m)
			continue
		}
		a.reserve(m)
		a.port.Load(m.load.Key, func(found origin.Found, err error) {
			m.found, m.err = found, err
			a.certain(a.ref.Tell(endedLoad{m, now}))
		})
	}
}

// answer returns a load to the shard actor of the key.
func (a *originActor) answer(m *loadedKey) {
	s := a.engine.shards[m.owner]
	a.certain(s.port.TellNext(func() { s.loaded(m) }))
}

// count notes the result of a load.
func (a *originActor) count(m endedLoad, now time.Duration) {
	a.took.Add((now - m.began).Microseconds())
	switch {
	case m.err != nil:
		a.failed.Add(1)
	case m.found.Exists:
		a.found.Add(1)
	default:
		a.absent.Add(1)
	}
	if ttl := m.found.TTL; ttl > 0 && (a.briefest == 0 || ttl < a.briefest) {
		a.briefest = ttl
	}
	if m.found.Firm && a.cfg.Counts() && a.cfg.Expires == "" && !a.guessed {
		a.guessed = true
		a.engine.logger.Warn("using the expires_at column as the key's TTL, so expired rows count as missing and only "+
			"writes with a TTL update it; add `expires expires_at` to the origin setting to confirm this, or `expires "+
			"no` to turn it off", "pattern", a.cfg.Pattern)
	}
	if reason := m.found.Warning; reason != "" && !a.partial {
		a.partial = true
		a.engine.logger.Warn("an origin returns incomplete values", "pattern", a.cfg.Pattern, "reason", reason)
	}
	if u, ok := errors.AsType[origin.Unreadable](m.err); ok {
		if before := a.unreadable.Swap(&u.Reason); before == nil || *before != u.Reason {
			a.engine.logger.Warn("an origin rejects all reads; check the database and the origin setting",
				"pattern", a.cfg.Pattern, "url", a.cfg.Shown, "error", u.Reason)
		}
	} else if m.err == nil {
		a.unreadable.Store(nil)
	}
	if m.found.Unasked {
		a.breaker.Unasked()
		return
	}
	a.keyEnded(m.load.Key, m.err, now)
}

// ended notes the end of a load or store that the breaker has allowed.
func (a *originActor) ended(err error, now time.Duration) {
	failed := origin.IsOutage(err)
	if a.heard, a.suspect = now, failed; failed {
		a.last = err
	} else {
		a.failingSince.Store(0)
	}
	if !a.breaker.End(now, failed) {
		return
	}
	since, down := a.breaker.Down()
	if !down {
		a.recovered(now)
		return
	}
	text := "an origin is down: cache misses cannot be loaded"
	switch {
	case a.cfg.Through:
		text += ", and clients cannot write its keys"
	case a.cfg.Behind:
		text += ", and writes are queued until it recovers"
	}
	a.engine.logger.Warn(text, "pattern", a.cfg.Pattern, "url", a.cfg.Shown, "error", err)
	a.shown.Store(&outage{since, err.Error()})
	a.noteFailing()
	a.scheduleProbe()
}

// refusedLater logs that the origin has refused a write whose client had its reply before: once a minute at most. Any
// actor may call it.
func (a *originActor) refusedLater(reason string) {
	now, last := int64(a.engine.sys.Elapsed()), a.warned.Load()
	if (last == 0 || now-last >= int64(time.Minute)) && a.warned.CompareAndSwap(last, max(now, 1)) {
		a.engine.logger.Warn("an origin rejected writes that were already acknowledged to clients; ORIGIN REFUSED "+
			"lists them", "pattern", a.cfg.Pattern, "error", reason)
	}
}

// endedStore has the result of the port.
type endedStore struct{ *storeRequest }

func (*storeRequest) toOrigin() {}
func (endedStore) toOrigin()    {}

// beginStores passes the waiting stores to the origin, as many as the breaker allows.
func (a *originActor) beginStores(now time.Duration) {
	for len(a.stores) > 0 {
		permission := a.breaker.Begin(now)
		if permission == origin.Later {
			return
		}
		m := a.stores[0]
		a.stores[0] = nil
		a.stores = a.stores[1:]
		switch {
		case permission != origin.Probe:
		case len(m.writes) == 0: // the store itself is the probe
			permission = origin.Now
		default:
			a.witnesses.Wanted(m.writes[0].Key)
			a.probeNext()
		}
		if permission != origin.Now {
			m.unsent, m.err = true, a.last
			a.returnStore(m)
			continue
		}
		a.port.Store(m.outbox, m.from, m.to, m.writes, func(refused int, err error) {
			m.refused, m.err = refused, err
			a.certain(a.ref.Tell(endedStore{m}))
		})
	}
}

// storeEnded returns a store to the shard actor of its keys.
func (a *originActor) storeEnded(m endedStore, now time.Duration) {
	err := m.err
	if errors.As(err, &origin.Elsewhere{}) {
		err = nil
	}
	if origin.IsOutage(err) {
		a.unstored.Store(&outage{now, err.Error()})
	} else {
		a.unstored.Store(nil)
	}
	if origin.IsUnwritable(err) { // the origin answers, so loads continue
		err = nil
	}
	if len(m.writes) > 0 {
		a.keyEnded(m.writes[0].Key, err, now)
	} else {
		a.ended(err, now)
	}
	m.unsent = errors.Is(m.err, origin.ErrNotSent)
	a.returnStore(m.storeRequest)
}

// storeFaultTerm is the time for which the failure of a store counts, in addition to the timeout of the next one.
// Without a further store nobody knows whether the fault is still there.
const storeFaultTerm = 5 * time.Second

// storeFault returns the error of the last store if it has failed a short time ago, and else "". Any actor may call it.
func (a *originActor) storeFault(now time.Duration) string {
	if o := a.unstored.Load(); o != nil && now-o.since < storeFaultTerm+a.cfg.Timeout {
		return o.err
	}
	return ""
}

// returnStore returns a store to the actor that has asked for it.
func (a *originActor) returnStore(m *storeRequest) {
	a.certain(m.replyTo.TellNext(func() { m.ended(m) }))
}

// storeRequest asks an originActor to store writes. The actor completes it, and then runs ended in a turn of the
// sender.
type storeRequest struct {
	outbox   string // by which the origin knows the writes
	from, to uint64
	writes   []origin.Write
	replyTo  Mailbox
	ended    func(*storeRequest)

	refused int
	err     error
	unsent  bool // the origin is down and has not received the writes
}

// storePause is the time between a failed store and its repetition.
const storePause = 50 * time.Millisecond

// pauseAfter returns the time until a store that has failed is sent again. A fault of the setup lasts until a person
// repairs it, and each attempt adds an error to the log of the database.
func pauseAfter(err error) time.Duration {
	if origin.IsUnwritable(err) {
		return time.Second
	}
	return storePause
}
