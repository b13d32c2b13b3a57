package node

import "duva/cluster/internal/bufpool"

// Limits of the spare memory, which package bufpool keeps for the next large values and entries.
const (
	mostSpare = 32 << 20
	sparePart = 32 // of maxmemory
)

// trimSpare limits and counts the spare memory. It runs once a second: if each freed value counted at once, an
// eviction would seem to free nothing.
func (m *memory) trimSpare(maxMemory int64) {
	if maxMemory == 0 {
		bufpool.Trim(mostSpare)
		m.spare.Store(0)
		return
	}
	limit := min(mostSpare, maxMemory/sparePart)
	if !m.evictable() { // the spare memory must not be the reason why a write is refused
		limit = min(limit, max(0, maxMemory-m.counted(maxMemory)))
	}
	m.spare.Store(int64(bufpool.Trim(int(limit))))
}

// countedSpare returns the spare memory for which keys are evicted. If there are none, it gives way to the data.
func (m *memory) countedSpare() int64 {
	if spare := m.spare.Load(); spare != 0 && m.evictable() {
		return spare
	}
	return 0
}

// argumentRecycler is the resp.Recycler of the sessions. It counts what the spare memory has no room for as garbage.
type argumentRecycler struct {
	bufpool.Values
	garbage *garbage
}

// Free implements resp.Recycler.
func (r argumentRecycler) Free(b []byte) (dropped int) {
	dropped = r.Values.Free(b)
	r.garbage.dropped.Add(uint64(dropped))
	return dropped
}
