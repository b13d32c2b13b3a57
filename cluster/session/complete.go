package session

// Complete reports whether the round has run its commands on keys, and has all their replies. No batch may be running.
func (r *Round) Complete() bool {
	if r.kind != Spread && r.kind != Log && r.kind != Hold || len(r.legs.all) > 0 {
		return false
	}
	for i := range r.used() {
		if b := &r.batches[i]; b.First != nil || b.Rests > 0 {
			return false
		}
	}
	return true
}
