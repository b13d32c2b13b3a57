package origincache

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin"
	"duva/config"
)

// originActor sits between the shard actors and one origin. The origin may be slow or down, and a database that has
// just restarted would collapse under all the loads that piled up, so shard actors send their loads (reads) and stores
// (write transactions) to this actor. Its circuit breaker fails them immediately during an outage, and ramps the
// traffic back up while the origin recovers. The verify option's loads go to the driver directly; see verifier.
//
// Mailbox bounds: the shard actors limit the number of loads, and each load has at most one message in the mailbox.
// Each writeQueue and each backlog has at most one store in flight. The breaker limits probes, and maxChecks limits
// health checks.
type originActor struct {
	engine         *Engine
	ref            actor.Ref[originMessage]
	cfg            *config.Origin
	id             int // the origin's ID; see Engine
	port           origin.Origin
	breaker        origin.Breaker
	waiting        []*loadedKey // loads that have not been sent to the origin yet
	size           int64        // estimated size of the next loaded value; see measure
	beginScheduled bool         // a beginAgain message is scheduled
	stores         []*storeRequest
	lastErr        error // the most recent error that indicated an outage
	warnedPartial  bool  // already warned that a value is missing rows or columns

	fresh     freshnessState
	relisting relisting
	witnesses origin.Witnesses
	lastEnded time.Duration // when the last load, store or check ended
	briefest  time.Duration // the shortest TTL that the origin has given a value, or 0 if none
	checks    int           // health checks in flight
	probing   bool          // a probeAgain message is scheduled
	suspect   bool          // the origin may be failing, so check it without waiting until it is idle
	verifying bool          // a probe is in flight to decide whether the origin is down; see keyEnded

	leaving    bool  // ORIGIN REMOVE is waiting for the last writes; changed only while holding all shard actors
	completing bool  // ORIGIN REMOVE is loading the uncached keys; changed only while holding all shard actors
	filled     int64 // the outdated counter when the last successful full ORIGIN FILL began; owned by the node actor

	// The following fields are shared with other actors.
	failingSince atomic.Int64               // Unix milliseconds, or 0 if the origin is healthy; see noteFailing
	cachedUntil  atomic.Int64               // the latest expiration time of any value cached from this origin
	example      atomic.Pointer[origin.Key] // the key of a cached value; non-nil if cachedUntil is set
	warmed       atomic.Bool                // an ORIGIN FILL of all keys has been started
	indexed      atomic.Bool                // a search index has needed one of the origin's keys
	// gaps counts the events after which the cache may be missing some of the origin's keys, such as a flush. Evictions
	// and values that become stale copies are not counted.
	gaps    atomic.Int64
	removed atomic.Bool  // ORIGIN REMOVE has removed the origin
	warned  atomic.Int64 // when warnLateRefusal last logged, or 0 if never

	forbidsCaching atomic.Bool // the result of the last load could not be cached

	// Current errors, which other actors read for INFO and ORIGIN LIST. Each is nil if there is no such error.
	down       atomic.Pointer[outage] // the origin is down
	unstored   atomic.Pointer[outage] // the last store failed, other than by a refusal
	unfollowed atomic.Pointer[string] // why an origin with the follow option is not reporting changes
	unreadable atomic.Pointer[string] // the configuration error for which the origin rejects loads

	// Statistics, which are also shared with other actors.
	found, absent, failed atomic.Int64 // loads by result
	joined                atomic.Int64 // clients that shared a load already in flight
	took                  atomic.Int64 // total duration of all loads, in microseconds
	notices               atomic.Int64 // keys reported as changed in the origin
	stale                 atomic.Int64 // times that a value was kept longer because the origin was down
	outdated              atomic.Int64 // times that a value was turned into a stale copy
	written, refused      atomic.Int64 // writes that the origin accepted and refused
	unsent                atomic.Int64 // writes that have not reached the origin yet
	unsentBytes, age      atomic.Int64 // only for `write behind`; see Engine.PublishBacklogs
	setAside              atomic.Int64 // refused writes in the logs that this node leads
	backlog               atomic.Int64 // bytes of unsent writes in all logs, including those led by other nodes
}

// originMessage is a message to an originActor: wantedKey, endedLoad, endedProbe, probeAgain, beginAgain,
// *storeRequest, endedStore or originTask.
type originMessage interface{ toOrigin() }

// wantedKey requests a load. The originActor fills in the loadedKey and sends it back to the shard actor.
type wantedKey struct{ *loadedKey }

// endedLoad carries the driver's result for a load.
type endedLoad struct {
	*loadedKey
	began time.Duration
}

// originTask is a function that runs in a turn of the actor.
type originTask func()

func (wantedKey) toOrigin()  {}
func (endedLoad) toOrigin()  {}
func (originTask) toOrigin() {}

// outage records when an origin went down or a store failed, and with what error.
type outage struct {
	since time.Duration
	err   string
}

// load asks the actor to load a key. It is called in a turn of a shard actor.
func (a *originActor) load(m *loadedKey) { a.mustSend(a.ref.TellNext(wantedKey{m})) }

// after runs t on the actor after a delay, unless stop is called first. Any goroutine may call it.
func (a *originActor) after(pause time.Duration, t originTask) (stop func()) {
	return actor.After(a.engine.sys, pause, a.ref, originMessage(t))
}

// mustSend takes the result of sending a message, and panics if the mailbox was full. Dropping the message would leave
// clients waiting forever.
func (a *originActor) mustSend(taken bool) {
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
		a.beginScheduled = false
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

// begin passes the waiting loads to the origin, as many as the breaker and the memory budget allow. While the origin is
// down, it fails them instead.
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
			m.err = a.lastErr
			a.failed.Add(1)
			a.answer(m)
			continue
		}
		a.reserve(m)
		a.port.Load(m.load.Key, func(found origin.Found, err error) {
			m.found, m.err = found, err
			a.mustSend(a.ref.Tell(endedLoad{m, now}))
		})
	}
}

// answer sends a finished load back to the shard actor that owns the key.
func (a *originActor) answer(m *loadedKey) {
	s := a.engine.shards[m.owner]
	a.mustSend(s.port.TellNext(func() { s.loaded(m) }))
}

// count records the result of a load in the statistics and the circuit breaker.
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
	if m.err == nil && !m.found.Unasked {
		a.forbidsCaching.Store(m.found.Once)
	}
	if reason := m.found.Warning; reason != "" && !a.warnedPartial {
		a.warnedPartial = true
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

// ended reports the result of a load, store or probe to the circuit breaker, and handles the start or end of an outage.
func (a *originActor) ended(err error, now time.Duration) {
	failed := origin.IsOutage(err)
	if a.lastEnded, a.suspect = now, failed; failed {
		a.lastErr = err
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
	a.down.Store(&outage{since, err.Error()})
	a.noteFailing()
	a.scheduleProbe()
}

// warnLateRefusal logs that the origin refused a write that was already acknowledged to the client. It logs at most
// once a minute. Any actor may call it.
func (a *originActor) warnLateRefusal(reason string) {
	now, last := int64(a.engine.sys.Elapsed()), a.warned.Load()
	if (last == 0 || now-last >= int64(time.Minute)) && a.warned.CompareAndSwap(last, max(now, 1)) {
		a.engine.logger.Warn("an origin rejected writes that were already acknowledged to clients; ORIGIN REFUSED "+
			"lists them", "pattern", a.cfg.Pattern, "error", reason)
	}
}

// endedStore carries the driver's result for a store.
type endedStore struct{ *storeRequest }

func (*storeRequest) toOrigin() {}
func (endedStore) toOrigin()    {}

// beginStores passes the waiting stores to the origin, as many as the breaker allows. While the origin is down, it
// fails them instead.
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
		case len(m.writes) == 0: // an empty store has no key to probe, so it serves as the probe itself
			permission = origin.Now
		default:
			a.witnesses.Wanted(m.writes[0].Key)
			a.probeNext()
		}
		if permission != origin.Now {
			m.unsent, m.err = true, a.lastErr
			a.returnStore(m)
			continue
		}
		for i := range m.writes {
			if w := &m.writes[i]; cache.NeedsExport(w.Dump) {
				w.Export = cache.Export
			}
		}
		a.port.Store(m.outbox, m.from, m.to, m.writes, func(refused int, err error) {
			m.refused, m.err = refused, err
			a.mustSend(a.ref.Tell(endedStore{m}))
		})
	}
}

// storeEnded records the result of a store and sends it back to the actor that requested it.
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
	if origin.IsUnwritable(err) { // the origin is responding, so loads can continue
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

// storeErrorTTL, plus the origin's timeout, is how long a failed store is still reported. Until the next store, there
// is no way to know whether the problem persists.
const storeErrorTTL = 5 * time.Second

// storeError returns the last store's error if it failed recently other than by a refusal, or "" otherwise. Any actor
// may call it.
func (a *originActor) storeError(now time.Duration) string {
	if o := a.unstored.Load(); o != nil && now-o.since < storeErrorTTL+a.cfg.Timeout {
		return o.err
	}
	return ""
}

// returnStore sends a store back to the actor that requested it.
func (a *originActor) returnStore(m *storeRequest) {
	a.mustSend(m.replyTo.TellNext(func() { m.ended(m) }))
}

// storeRequest asks an originActor to store writes. The actor fills in the result and then has the sender run the ended
// callback.
type storeRequest struct {
	outbox   string // the name that identifies this sequence of stores to the origin
	from, to uint64
	writes   []origin.Write
	replyTo  Mailbox
	ended    func(*storeRequest)

	refused int
	err     error
	unsent  bool // the store failed, and the origin certainly never received the writes
}

// storePause is the delay before a failed store is retried.
const storePause = 50 * time.Millisecond

// pauseAfter returns the delay before retrying a store that failed with err. It is longer for a configuration error,
// which lasts until someone fixes it, and which adds a line to the database's log on every attempt.
func pauseAfter(err error) time.Duration {
	if origin.IsUnwritable(err) {
		return time.Second
	}
	return storePause
}
