package node

import (
	"duva/cache"
	"duva/cache/script"
)

// allowance decides which writes may enter the next entry of a log while memory is limited. They run later and on several nodes, so it
// works with estimates: see cache.Growth. If the estimate of a write is high, the writes behind it wait until it has been applied and
// its true size is known. The executor renews the allowance before each entry. The zero value admits all writes.
type allowance struct {
	space *cache.Space // nil: memory is not limited

	bytes   int64 // that the entry may still add
	reach   int64 // that a write can get by waiting
	limit   int64 // the lowest maxmemory among the nodes that hold the keys
	ahead   int64 // that the writes add which have been admitted, but not applied
	settled bool  // no such write exists, so reach is exact

	entry   balance // of the entry that is being closed
	starved bool    // the next write waits for room

	// learned has the bytes that calls with an unknown growth have added lately, by their row. Each script has rows of its own. The map
	// is emptied when it has learnedRows.
	learned map[*cache.Command]int64
}

const learnedRows = 256

// balance is the estimated effect of an entry on memory, in bytes.
type balance struct{ adds, frees int64 }

// admission is the decision about a write.
type admission uint8

const (
	admitted admission = iota
	waitsForRoom
	noRoom // the write fails with an OOM error
)

// growth returns the estimate for a call, or for all calls of a transaction. refusable is false if these run without memory too.
func (w *allowance) growth(first *cache.Call, whole bool) (sum cache.Growth, refusable bool) {
	for c := first; c != nil; c = c.Next {
		g := w.space.Growth(c)
		if g.Copies {
			g.Most += w.ahead + sum.Most
		}
		if known, ok := w.learned[script.Shared(c.Cmd)]; g.Unknown && ok {
			g.Most = max(g.Most, known)
		} else if g.Unknown {
			sum.Unknown = true
		}
		sum.Brings, sum.Most, sum.Value = sum.Brings+g.Brings, sum.Most+g.Most, max(sum.Value, g.Value)
		refusable = refusable || c.Cmd.Flags&cache.DenyOOM != 0
		if !whole {
			break
		}
	}
	if sum.Brings > cache.MaxReplicated {
		return cache.Growth{}, false // no log accepts it
	}
	return sum, refusable
}

// admit decides about a write of a request, or about the whole request if it is a transaction.
//
// Values from origins and the pops of waiting clients are always admitted: their memory has been judged before.
func (w *allowance) admit(r *request, c *cache.Call) admission {
	if w.space == nil {
		return admitted
	}
	g, refusable := w.growth(c, r.batch.Whole)
	switch {
	case g.Brings == 0, c.Cmd == loadRow, r.waiter != nil:
	case refusable && max(g.Brings, g.Value) >= w.limit:
		return noRoom
	case g.Brings <= w.bytes:
	case g.Brings <= w.reach, !w.settled && (refusable || w.reach > 0):
		w.starved = true
		return waitsForRoom
	case refusable && (w.reach <= 0 || g.Brings >= chargedFrom): // as in Redis, a small write may exceed the limit
		return noRoom
	}
	w.bytes -= g.Most
	if g.Unknown {
		w.bytes = min(w.bytes, 0)
	}
	w.ahead, w.entry.adds, w.settled = w.ahead+g.Most, w.entry.adds+g.Most, false
	return admitted
}

// need returns the bytes that the first writes in a queue need, as far as they fit into one entry, and the number of these writes.
func (w *allowance) need(writes *queue) (bytes int64, calls int) {
	for r := writes.first; r != nil; r = r.next {
		for c := r.batch.First; c != nil; c = c.Next {
			g, _ := w.growth(c, r.batch.Whole)
			if max(g.Brings, g.Value) < w.limit { // no key is evicted for a value that cannot fit
				if bytes > 0 && bytes+g.Brings > entryBytes {
					return bytes, calls
				}
				bytes += max(g.Brings, min(g.Most, chargedFrom))
				calls++
			}
			if r.batch.Whole {
				break
			}
		}
	}
	return bytes, calls
}

// learn notes how much memory the calls from first up to end have added together.
func (w *allowance) learn(first, end *cache.Call, bytes int64) {
	unknown := int64(0)
	for c := first; c != end; c = c.Next {
		if c.Cmd.GrowthUnknown() {
			unknown++
		}
	}
	if unknown > 0 && (w.learned == nil || len(w.learned) >= learnedRows) {
		w.learned = map[*cache.Command]int64{}
	}
	for c := first; c != end && unknown > 0; c = c.Next {
		if c.Cmd.GrowthUnknown() {
			w.learned[script.Shared(c.Cmd)] = max(bytes/unknown, w.learned[script.Shared(c.Cmd)]*3/4)
		}
	}
}
