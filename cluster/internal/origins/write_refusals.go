package origins

import (
	"math"
	"slices"

	"duva/cache"
	"duva/config"
)

// A flush or a deadline drops only the copy of a key, and its origin keeps the value. Neither must reach the origin as
// a deletion, and no later write must take the missing copy for a missing value.

// forever is later than any deadline.
const forever cache.Millis = math.MaxInt64

// namedDeadline returns the deadline that the arguments of a call have for its keys, or forever.
func namedDeadline(c *cache.Call, now cache.Millis) cache.Millis {
	var options [][]byte
	if c.Cmd.Has(cache.TakesUnixTime) {
		now = 0
	}
	switch cmd := c.Cmd; {
	case cmd.Group == "hash": // its deadlines are those of fields
	case cmd.Has(cache.TakesSeconds):
		return deadlineAfter(now, c.Args[2], 1000)
	case cmd.Has(cache.TakesMillis):
		return deadlineAfter(now, c.Args[2], 1)
	case cmd.Has(cache.TakesPayload):
		if !isPositive(c.Args[2]) {
			return forever
		}
		if slices.ContainsFunc(c.Args[4:], func(o []byte) bool { return cache.Is(o, "absttl") }) {
			now = 0
		}
		return deadlineAfter(now, c.Args[2], 1)
	case cmd.Has(cache.TakesLifetime):
		options = c.SetOptions()
		if options == nil { // no value stands before them
			options = c.Args[2:]
		}
	}
	for i := len(options) - 1; i > 0; i-- { // the last one counts
		switch name, number := options[i-1], options[i]; {
		case !isPositive(number):
		case cache.Is(name, "ex"):
			return deadlineAfter(now, number, 1000)
		case cache.Is(name, "px"):
			return deadlineAfter(now, number, 1)
		case cache.Is(name, "exat"):
			return deadlineAfter(0, number, 1000)
		case cache.Is(name, "pxat"):
			return deadlineAfter(0, number, 1)
		}
	}
	return forever
}

func isPositive(number []byte) bool {
	n, ok := cache.ParseInt(number)
	return ok && n > 0
}

// deadlineAfter adds a number of units to a time. A negative number counts as 0, and an invalid one gives forever.
func deadlineAfter(from cache.Millis, number []byte, unit cache.Millis) cache.Millis {
	n, ok := cache.ParseInt(number)
	if !ok || n > (forever-from)/unit {
		return forever
	}
	return from + max(n, 0)*unit
}

// flushesCopies reports whether a call empties database 0, or a part of it.
func flushesCopies(c *cache.Call) bool {
	if c.Cmd.Name == cache.ClearShard.Name {
		return len(c.Args) < 4 || !cache.Is(c.Args[2], "db") || !isPositive(c.Args[3])
	}
	return c.Cmd.Empties(0, c.DB)
}

// deletionRefusal returns the error for a write that would delete a key in its origin as a side effect, or "".
func deletionRefusal(c *cache.Call, line *config.Origin, now cache.Millis) string {
	switch {
	case c.Cmd.DatabaseAt != 0 && c.DB == 0 && c.Target() != 0:
		return otherDatabaseFault(line)
	case c.Retimes() || namedDeadline(c, now) > now || storesDeadlines(line) || line.Types() == config.AllTypes:
		return ""
	}
	return pastDeadlineFault(line)
}

func otherDatabaseFault(line *config.Origin) string {
	return "ORIGIN refused: the keys of " + line.Pattern + " are in database 0"
}

func pastDeadlineFault(line *config.Origin) string {
	return "ORIGIN refused: a write to " + line.Pattern + " with a TTL in the past would delete the key in its " +
		"origin; give it a later one, or use DEL"
}

// dropRefusal returns the error for a transaction that drops a copy and then needs it for a write to an origin, or "".
// No key is loaded in the middle of a transaction.
func (n *Engine) dropRefusal(first *cache.Call, now cache.Millis) string {
	flushed, dropped := false, map[uint64]bool{} // by the hash of a key; false: it has been replaced since
	for c := first; c != nil; c = c.Next {
		if flushesCopies(c) && n.HasLog() { // without a log, the flush runs after the writes
			flushed = true
			clear(dropped)
		}
		drops := c.Retimes() && namedDeadline(c, now) <= now
		if !drops && !flushed && len(dropped) == 0 || c.Cmd.Handler != nil {
			continue
		}
		var lacking *config.Origin
		writes := false
		for i := range c.Keys {
			k := &c.Keys[i]
			line := n.lineOf(k)
			if line == nil || !c.InZero(i) {
				continue
			}
			timed := (c.Retimes() || keepsTTL(c)) && (storesDeadlines(line) || isEntire(line))
			writes = writes || line.Writes() && (timed || c.Alters(i) && !c.Cmd.Has(cache.MayRetime))
			switch gone, known := dropped[k.Hash]; {
			case drops && !timed:
				dropped[k.Hash] = true
			case c.Needs(i) || timed:
				if gone || flushed && !known {
					lacking = line
				}
			case c.Fate(i) == cache.Created || c.Cmd.Has(cache.Deletes):
				dropped[k.Hash] = false
			}
		}
		if writes && lacking != nil {
			return "ORIGIN refused: the transaction drops a key of " + lacking.Pattern + " from the cache, and then " +
				"needs its value for a write; flush or expire it before MULTI, or use DEL to delete it in the origin"
		}
	}
	return ""
}

// lasts returns the time before which a key exists for certain when the entries in flight have been applied.
func (l *fetches) lasts(k *cache.Key, now cache.Millis) cache.Millis {
	switch w := l.writing.keys[k.Hash]; {
	case !l.writing.has(k):
		return l.cachedUntil(k, now)
	case w.by != nil && w.by.closed: // the log may refuse that entry and accept the next one
		return min(w.until, l.cachedUntil(k, now))
	default:
		return w.until
	}
}

// cachedUntil is lasts without the entries in flight.
func (l *fetches) cachedUntil(k *cache.Key, now cache.Millis) cache.Millis {
	deadline, exists := l.actor.space.Deadline(k, now)
	if exists && deadline == 0 {
		return forever
	}
	if exists {
		return max(deadline, now+1)
	}
	return 0
}

// lastsAfter is lasts for the i-th key of a call that follows those entries.
func (l *fetches) lastsAfter(c *cache.Call, i int, now cache.Millis) cache.Millis {
	k, fate := &c.Keys[i], c.Fate(i)
	switch {
	case fate == cache.Unclear:
		return 0
	case fate == cache.Created && !c.Needs(i):
		return forever
	}
	before, named := l.lasts(k, now), namedDeadline(c, now)
	switch {
	case before <= now && fate == cache.Kept:
		return 0
	case before <= now && l.writing.has(k): // an earlier call of the transaction may have set any deadline
		return now + 1
	case before <= now:
		return forever
	case named != forever && (!c.Retimes() || len(c.Args) == 3): // it has no condition
		return named
	}
	return min(before, named)
}

// recall notes the keys of the entries in flight again, after a later entry that had taken their place was refused.
func (f *flights) recall() {
	for _, e := range f.all {
		for _, k := range e.keys {
			f.node.shards[k.owner].fetches.writing.keys[k.hash] = writtenKey{by: e}
		}
		for i := 0; e.whole && i < len(f.owners); i++ {
			f.node.shards[f.owners[i]].fetches.writing.emptied = e
		}
	}
}

// doubt notes that a flush follows the writes in flight.
func (w *writing) doubt() {
	for hash, k := range w.keys {
		w.keys[hash] = writtenKey{by: k.by}
	}
}
