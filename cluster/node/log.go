package node

import (
	"slices"
	"sync/atomic"

	"duva/cluster/internal/origins"
)

// logTable has the logs of a node. Any goroutine may read it. The owner of a shard changes it when the shard splits.
type logTable struct{ now atomic.Pointer[logSet] }

// logSet is a state of a logTable. It never changes.
type logSet struct {
	byNumber []*logState // also those of shards that have split; nil for a shard that is not born
	present  []*logState // in the order of their slots

	origins []*origins.Log // those of present, so that package origins gets them without an allocation
}

func newLogSet(byNumber, present []*logState) *logSet {
	return &logSet{byNumber: byNumber, present: present, origins: originLogs(present)}
}

// set replaces all logs. They are numbered from 0, or there is one for Whole.
func (t *logTable) set(logs ...*logState) { t.now.Store(newLogSet(logs, logs)) }

// present returns the logs of the present shards. The caller must not change the result.
func (t *logTable) present() []*logState {
	set := t.now.Load()
	if set == nil {
		return nil
	}
	return set.present
}

// presentOrigins is present for package origins.
func (t *logTable) presentOrigins() []*origins.Log {
	set := t.now.Load()
	if set == nil {
		return nil
	}
	return set.origins
}

// split replaces the log of a present shard by those of its children.
func (t *logTable) split(parent *logState, children []*logState) {
	for {
		old := t.now.Load()
		byNumber := make([]*logState, max(len(old.byNumber), children[len(children)-1].Number+1))
		next := newLogSet(byNumber, withChildren(old.present, parent, children))
		copy(next.byNumber, old.byNumber)
		for _, s := range children {
			next.byNumber[s.Number] = s
		}
		if t.now.CompareAndSwap(old, next) { // or another owner has split one of its shards meanwhile
			return
		}
	}
}

// unsplit makes the logs of the first shards the present ones. The others stay, because late messages may name them.
// The caller holds all shard actors.
func (t *logTable) unsplit(first []*logState) {
	t.now.Store(newLogSet(slices.Concat(first, t.now.Load().byNumber[len(first):]), first))
}

// withChildren returns a copy of some logs in which the children have the place of their parent.
func withChildren(logs []*logState, parent *logState, children []*logState) []*logState {
	i := slices.Index(logs, parent)
	return slices.Concat(logs[:i], children, logs[i+1:])
}
