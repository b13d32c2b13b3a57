//go:build !race

package replica

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/raft"
)

func TestReadsGoToTheirMachinesIfARollCallFails(t *testing.T) {
	const groups = 4
	for name, change := range map[string]func(question []byte) (_ []byte, late bool){
		"another term":     func(q []byte) ([]byte, bool) { q[len(q)-5]++; return q, false },
		"an unknown group": func(q []byte) ([]byte, bool) { q[rollHead] = groups; return q, false },
		"a cut claim":      func(q []byte) ([]byte, bool) { return q[:len(q)-1], false },
		"a cut head":       func(q []byte) ([]byte, bool) { return q[:rollHead-1], true },
		"another cluster":  func(q []byte) ([]byte, bool) { q[1]++; return q, true },
		"another number":   func(q []byte) ([]byte, bool) { q[5]++; return q, true },
	} {
		t.Run(name, func(t *testing.T) {
			c, questions := newCountedNodes(t, groups), 0
			c.changeRoll = func(frame []byte) []byte {
				if frame[0] != rollQuestion {
					return frame
				}
				questions++
				frame, late := change(bytes.Clone(frame))
				if late {
					c.now.Add(int64(5 * raft.Millisecond))
				}
				return frame
			}
			read := func(h *Host, g raft.Group) { h.Read(g, raft.Read{}) }
			c.frames.Store(0)
			c.round(read)
			assert.Greater(t, c.frames.Load(), int64(2*groups), "each group needs a heartbeat and its answer")
			questions = 0
			c.round(read)
			assert.Zero(t, questions, "the groups rest")
		})
	}
}
