package origins

import (
	"errors"
	"time"

	"duva/cluster/origin"
)

// endedStore has the result of the port.
type endedStore struct{ *storeOrder }

func (*storeOrder) toOrigin() {}
func (endedStore) toOrigin()  {}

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
	a.returnStore(m.storeOrder)
}

// storeFaultTerm is the time for which the failure of a store counts, in addition to the timeout of the next one. Without a further
// store nobody knows whether the fault is still there.
const storeFaultTerm = 5 * time.Second

// storeFault returns the error of the last store if it has failed a short time ago, and else "". Any actor may call it.
func (a *originActor) storeFault(now time.Duration) string {
	if o := a.unstored.Load(); o != nil && now-o.since < storeFaultTerm+a.line.Timeout {
		return o.err
	}
	return ""
}

func (a *originActor) returnStore(m *storeOrder) {
	a.certain(m.sender.TellNext(task(func() { m.ended(m) })))
}
