package replica

import (
	"io"
	"sync/atomic"
)

// Installation reports a state machine's progress in loading a snapshot.
type Installation struct {
	Read, Bytes int64 // bytes read so far, and the total size, which is 0 for a stream
}

// meter counts the bytes of a snapshot that a state machine has read.
type meter struct {
	from  io.Reader
	bytes int64
	read  atomic.Int64
}

// Read implements io.Reader.
func (m *meter) Read(p []byte) (int, error) {
	n, err := m.from.Read(p)
	m.read.Add(int64(n))
	return n, err
}

// installation describes the snapshot that the group's current state was loaded from.
func (g *group) installation() Installation {
	if g.meter == nil {
		return Installation{}
	}
	return Installation{g.meter.read.Load(), g.meter.bytes}
}
