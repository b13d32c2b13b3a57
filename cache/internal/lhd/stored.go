package lhd

// Restored returns the state of a key of which only the Hits and the Age are known. The more hits it has had, the
// shorter the gaps between them are taken to be.
func Restored(hits int, age uint32, now Tick) State {
	last := now - Tick(min(age, maxAge))
	if hits <= 0 {
		return New(last)
	}
	hits = min(hits, mostHits)
	before := (noHit + State(hits-1)*oneHit) | New(last-Tick(TurnTicks/2/hits))
	return before.Hit(last)
}
