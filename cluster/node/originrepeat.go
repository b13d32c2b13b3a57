package node

import (
	"slices"
	"time"
)

// In a cluster all nodes receive the notices of an origin, but only the leader of a shard deletes the keys. It may die before the
// deletion is in the log. So every node remembers the notices of the last seconds, and handles them again when it becomes the
// leader of a shard.

// repeats has the last notices for the keys of one shard actor.
type repeats struct {
	notices []repeatedNotice // the oldest first
	keys    int              // their number in all notices
}

type repeatedNotice struct {
	*notice
	at time.Duration // by actor.System.Elapsed, because the time of a node jumps when it learns that of the cluster
}

const (
	repeatFor    = 10 * time.Second // a new leader is known long before
	mostRepeated = 65_536           // keys; beyond that, the oldest notices count as ones about all keys of their lines
)

// add remembers a notice.
func (h *repeats) add(m *notice, now time.Duration) {
	if m.line < 0 {
		return
	}
	for len(h.notices) > 0 && h.notices[0].at+repeatFor < now {
		h.keys -= len(h.notices[0].keys)
		h.notices = slices.Delete(h.notices, 0, 1)
	}
	h.notices = append(h.notices, repeatedNotice{m, now})
	h.keys += len(m.keys)
	for i := 0; h.keys > mostRepeated; i++ {
		h.keys -= len(h.notices[i].keys)
		h.notices[i].notice = &notice{line: h.notices[i].line, all: true}
	}
}

// remember handles the last notices again for the keys of a shard, because this node has begun to lead it. Keys whose origin does
// not report its changes at the moment may have changed, too.
func (a *shardActor) remember(shard int) {
	now, ended := a.node.now(), func() {}
	lines := map[int]bool{} // those whose keys may all have changed
	for i, o := range a.node.origins {
		if o.line.Follow && o.unfollowed.Load() != nil {
			lines[i] = true
		}
	}
	for _, m := range a.fetches.repeats.notices {
		if m.at+repeatFor < a.node.sys.Elapsed() {
			continue
		}
		if m.all {
			lines[m.line] = true
		}
		for _, key := range m.keys {
			if a.node.inLog(shard, key) && a.fetches.table.Line(key) == m.line {
				a.unload(key, now, ended)
			}
		}
	}
	if len(lines) > 0 {
		a.makeStale(now, func(line int, key []byte) bool { return lines[line] && a.node.inLog(shard, key) }, ended)
	}
}
