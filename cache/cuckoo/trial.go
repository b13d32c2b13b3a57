package cuckoo

import (
	"math/bits"

	"duva/cache/module"
)

// trial holds the slots that a displacement would change. Trying it out first means that an insertion that fails does
// not write, and that an estimate can tell whether a layer will be added. It is a hash table with linear probing.
type trial struct {
	changes []change // at most half full; the length is a power of two
	number  uint16   // changes with another number belong to earlier trials, and count as empty
}

type change struct {
	at      uint32
	number  uint16
	content byte
}

func newWorkspace() module.Workspace { return new(trial) }

func (t *trial) Held() int { return 8 * len(t.changes) }

// newTrial returns an empty trial with room for one of the filter's displacements.
func (f *filter) newTrial() *trial {
	t, size := f.c.Workspace(Type).(*trial), 2<<bits.Len64(f.iterations)
	if t.number++; t.number == 0 || len(t.changes) < size {
		*t = trial{make([]change, size), 1}
	}
	return t
}

// swap gives a slot a new content, and returns the previous one. stored is the slot's content in the filter.
func (t *trial) swap(at int, stored, content byte) (previous byte) {
	for i := uint32(at) * 0x9e3779b1 >> 15; ; i++ {
		switch c := &t.changes[int(i)&(len(t.changes)-1)]; {
		case c.number != t.number:
			*c = change{uint32(at), t.number, content}
			return stored
		case c.at == uint32(at):
			previous, c.content = c.content, content
			return previous
		}
	}
}
