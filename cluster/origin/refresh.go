package origin

import (
	"container/heap"
	"time"
)

// refresh is the plan to load a key again shortly before its value expires, so that clients that use it never wait.
type refresh struct {
	at       int64 // when the load begins
	deadline int64 // of the value in the cache; if the value has another one, a client has changed the key
	end      int64 // when a stale value must leave the cache; 0: the value is not stale
	since    int64 // clients must have used the key since then
	line     int
	key      string
}

// refreshes is a heap with the next refresh first.
type refreshes []refresh

func (r refreshes) Len() int           { return len(r) }
func (r refreshes) Less(i, j int) bool { return r[i].at < r[j].at }
func (r refreshes) Swap(i, j int)      { r[i], r[j] = r[j], r[i] }
func (r *refreshes) Push(x any)        { *r = append(*r, x.(refresh)) }
func (r *refreshes) Pop() any {
	last := len(*r) - 1
	x := (*r)[last]
	(*r)[last] = refresh{}
	*r = (*r)[:last]
	return x
}

const (
	// Values with a shorter lifetime are not loaded ahead, because the cache notes accesses in whole seconds.
	// A ttl of 5 seconds is long enough, although Found.Deadline shortens it by up to a tenth.
	leastRefreshed = int64(4500)
	mostAhead      = int64(10 * time.Second / time.Millisecond) // the longest time between a refresh and the end of the value

	retryAfter  = int64(10 * time.Second / time.Millisecond) // from a failed refresh to the next one; the value stays twice as long
	mostRefresh = 64                                         // refreshes that begin at a time
)

// Keep plans the next load of a key whose value was stored with a deadline; 0: it has none. If there are too many plans, the
// value just expires.
func (t *Table) Keep(load *Load, now, deadline int64) {
	end := deadline
	if ttl := t.lines[load.Line].rowTTL; load.firm && ttl > 0 {
		end = min(end, now+ttl)
	}
	if end-now >= leastRefreshed {
		at := end - min(mostAhead, (end-now)/10)
		t.plan(refresh{at: at, deadline: deadline, since: now, line: load.Line, key: string(load.Key.Name)})
	}
}

func (t *Table) plan(r refresh) {
	if len(t.refreshes) < t.mostKeys {
		heap.Push(&t.refreshes, r)
	}
}

// Refresh returns the loads that have to begin now. used reports whether a key still has its deadline, and clients have used
// it since a time.
func (t *Table) Refresh(now int64, used func(key []byte, deadline, since int64) bool) (loads []Load) {
	for len(t.refreshes) > 0 && t.refreshes[0].at <= now && len(loads) < mostRefresh && t.loads < t.mostLoads {
		r := heap.Pop(&t.refreshes).(refresh)
		if e := t.keys[r.key]; e != nil && e.until == 0 || t.changing[r.key] != nil || !used([]byte(r.key), r.deadline, r.since) {
			continue
		}
		load := t.begin([]byte(r.key), r.line)
		load.ahead = r
		loads = append(loads, load)
	}
	return loads
}

// Ahead reports whether the load replaces a value that may still be in the cache. deadline is that of the value.
func (l *Load) Ahead() (deadline int64, ahead bool) { return l.ahead.deadline, l.ahead.key != "" }

// Extend returns the new deadline of a value whose refresh has failed because its origin is down, and plans the next refresh.
// It returns false if the value is too old.
func (t *Table) Extend(load *Load, now int64, stale time.Duration) (deadline int64, ok bool) {
	r := load.ahead
	if r.key == "" { // a stale copy that was not in use
		r = refresh{deadline: now, line: load.Line, key: string(load.Key.Name)}
	}
	if r.end == 0 {
		r.end = r.deadline + stale.Milliseconds()
	}
	deadline = min(now+2*retryAfter, r.end)
	if deadline <= r.deadline {
		return 0, false
	}
	r.at, r.deadline, r.since = now+retryAfter, deadline, now
	t.plan(r)
	return deadline, true
}
