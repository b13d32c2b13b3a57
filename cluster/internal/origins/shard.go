package origins

import (
	"time"

	"duva/cache"
)

// timeIn returns the time at which a change in a shard takes effect. A former leader with a faster clock may have written the last entry.
// Then a short ttl would be over at once if it began at the time of this node.
func (a *Shard) timeIn(shard int) cache.Millis {
	if !a.engine.isClustered() {
		return a.engine.now()
	}
	return a.engine.logOf(shard).Time()
}

// The calls by which a node changes keys because of their origins have these instead of the id of a client: see observer.
const (
	loadingClient = -1 // a loaded value is stored
	silentClient  = -2 // only the deadline of the value changes, so clients may keep their copies
)

// leads reports whether this node decides about the origins of a key: it stands alone, or leads the shard.
func (a *Shard) leads(k *cache.Key) bool {
	return !a.engine.isClustered() || a.engine.logOf(int(k.Shard)).Leads()
}

// leadsSoon is leads, but also true between a split and the lead of its children. Work that only a leader does waits
// then, because no other node would do it.
func (a *Shard) leadsSoon(key []byte) bool {
	k := a.engine.layout.Key(key)
	return a.leads(&k) || a.engine.logOf(int(k.Shard)).port.AwaitsLead()
}

// after runs a task in a turn of the actor, after a pause. Any goroutine may call it.
func (a *Shard) after(pause time.Duration, t task) {
	a.port.After(pause, (t))
}

// cachesItems is caches for the values of origins among the items of a dump or snapshot.
func (a *Shard) cachesItems(items *cache.Items) {
	for i := items.Cursor(); a.loader != nil && i.Next(); {
		if line := a.loader.table.Line(i.Key); line >= 0 && i.DB == 0 && i.Loaded {
			a.engine.origins[line].noteCached(i.Key, i.Deadline)
			if looksEdited(i.Deadline, i.Firm) {
				a.loader.maintenance[line].edit(i.Key)
			}
			if u := a.loader.maintenance[line]; i.Firm {
				u.noteFirm(i.Deadline)
				u.planScan()
			}
		}
	}
}
