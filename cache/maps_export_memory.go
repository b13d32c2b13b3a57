package cache

import (
	"sync/atomic"

	"duva/cache/module"
	"duva/cache/types"
)

// ExportMemory limits the working memory of all running conversions to Redis's form; see module.MapType.SaveBytes. The
// graph of a vector set can be several times larger than the set. The results of label queries count toward the same
// limit. It is safe for concurrent use. A nil *ExportMemory has no limit.
type ExportMemory struct {
	// Room returns the limit.
	Room func() int64

	// Skipped is called when a cut uses the exact encoding for a key, because its conversion would exceed the limit.
	Skipped func(key []byte, needed int64)

	reserved atomic.Int64
}

const errExportMemory = "OOM command not allowed: converting the value to Redis's form needs more memory than the " +
	"machine has left. Retry when no other DUMP, save or backup is running, or give the server more memory"

// LimitExports sets the limit for DUMP and for the cuts that use ForRedis.
func (s *Space) LimitExports(m *ExportMemory) {
	for _, st := range s.stores {
		st.exports = m
	}
}

// reserve reports whether the bytes are available. If so, the caller must release them later.
func (m *ExportMemory) reserve(bytes int64) bool {
	if m == nil || bytes == 0 || m.reserved.Add(bytes) <= m.Room() {
		return true
	}
	m.release(bytes)
	return false
}

func (m *ExportMemory) release(bytes int64) {
	if m != nil {
		m.reserved.Add(-bytes)
	}
}

// exportBytes returns the working memory that the conversion of a value needs.
func exportBytes(t *module.MapType, m *types.Map) int64 {
	if t.SaveBytes == nil {
		return 0
	}
	return int64(t.SaveBytes(m))
}
