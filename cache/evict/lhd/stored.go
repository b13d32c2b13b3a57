package lhd

// Restored returns a state for a key of which only Hits and Age are known. It assumes that the more hits the key has
// had, the shorter the gaps between them were.
func Restored(hits int, age uint32, now Tick) State {
	last := now - Tick(min(age, maxAge))
	if hits <= 0 {
		return New(last)
	}
	hits = min(hits, maxHits)
	before := (noHit + State(hits-1)*oneHit) | New(last-Tick(TurnTicks/2/hits))
	return before.Hit(last)
}
