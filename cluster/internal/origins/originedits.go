package origins

import (
	"duva/cache"
	"duva/cluster/internal/origins/freshness"
)

// A client may change the copy of a followed row although the line writes nothing, as with HINCRBY. The value still has
// the other columns, so it stays a copy, and leaves the cache with all others. Only verify must not compare it.

// Edits implements cache.OriginEdits.
func (l *fetches) Edits(key []byte) (staysCopy bool) {
	u := l.upkeepOf(key)
	return u != nil && u.edit(key)
}

// edit notes that a client may have changed a copy, and reports whether such values stay copies.
func (u *upkeep) edit(key []byte) (staysCopy bool) {
	line := u.origin.line
	staysCopy = line.Follow && line.Counts() && !line.Writes()
	if staysCopy && line.Verify > 0 && !u.edited.Has(key) && !u.edited.Add(freshness.Appointment{Key: string(key)}) {
		u.lacksEdits = true
	}
	return staysCopy
}

// isEdited reports whether a client may have changed the copy of a key since its load.
func (u *upkeep) isEdited(k *cache.Key) bool {
	deadline, _ := u.actor.space.Deadline(k, u.actor.node.now())
	return u.edited.Has(k.Bytes) || u.lacksEdits && looksEdited(deadline, u.actor.space.IsFirm(k))
}

// looksEdited reports whether a copy has the kind of deadline that an edit leaves.
func looksEdited(deadline cache.Millis, firm bool) bool { return firm || deadline == 0 }

var _ cache.OriginEdits = (*fetches)(nil)
