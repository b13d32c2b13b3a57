package origincache

import (
	"cmp"
	"math"
	"slices"

	"duva/cache"
	"duva/cluster/origin"
	"duva/config"
)

// A write-behind is acknowledged before the origin sees it, so it must be refused up front if the origin cannot store
// its value. The leader does this if it can tell from the arguments. Otherwise, as with RENAME, each replica decides
// when it applies the entry, whose preamble includes each origin's cache.OriginForm.

// form returns the kinds of values that the origin can store, or 0 if writes to its keys are not restricted.
func (a *originActor) form() (form cache.OriginForm) {
	table, known := a.port.(origin.Tabular)
	switch rows := known && table.StoresRows(); {
	case !a.cfg.Writes() || a.cfg.Types() == config.AllTypes:
		return 0
	case a.cfg.Types() == "strings":
		form = cache.HoldsStrings
	case !rows:
		form = cache.HoldsStrings | cache.HoldsHashes
	case a.cfg.As == "hash":
		form = cache.HoldsHashes
	default:
		form = cache.HoldsObjects
	}
	if storesDeadlines(a.cfg) {
		form |= cache.HoldsDeadlines
	}
	return form
}

// storesDeadlines reports whether EXPIRE and its relatives set a column in an origin. cfg may be nil.
func storesDeadlines(cfg *config.Origin) bool {
	return cfg != nil && cfg.Writes() && cfg.Expires != "" && cfg.Expires != "no"
}

// recordsDeadlines reports whether an origin has `write behind` and stores deadlines. If so, replicas treat every
// PEXPIREAT on its keys as a client write that must reach the origin.
func recordsDeadlines(cfg *config.Origin) bool { return storesDeadlines(cfg) && cfg.Behind }

// keepsTTL reports whether a call replaces values and keeps their deadlines.
func keepsTTL(c *cache.Call) bool {
	return slices.ContainsFunc(c.SetOptions(), func(o []byte) bool { return cache.Is(o, "keepttl") })
}

// Form implements cache.OriginForms.
func (ld *loader) Form(key []byte) cache.OriginForm {
	id := ld.table.Line(key)
	if id < 0 || !ld.engine.origins[id].cfg.Through {
		return 0
	}
	return ld.engine.origins[id].form()
}

// Form implements cache.OriginForms.
func (bs *backlogs) Form(key []byte) cache.OriginForm {
	if o := bs.originOf(key); o != nil {
		return o.form
	}
	return 0
}

// The last word of a preamble is formsSign followed by one byte per origin, which is formZero plus the origin's form.
// Earlier releases parse it as one more origin without `write behind`, which has no effect.
const (
	formsSign = '~'
	formZero  = 'A'
)

func (e *Engine) formsWord() []byte {
	word := []byte{formsSign}
	for _, o := range e.origins {
		word = append(word, formZero+byte(o.form()))
	}
	return word
}

// refusal returns the error for a client write that must not enter the log, or "".
func (h *logHook) refusal(c *cache.Call, now cache.Millis) string {
	for i := 0; i < len(c.Keys) && c.Cmd.Flags&cache.Write != 0; i++ {
		k := &c.Keys[i]
		id := h.engine.loaderOf(k).table.Line(k.Bytes)
		if id < 0 || !c.InZero(i) {
			continue
		}
		o := h.engine.origins[id]
		if !o.cfg.Writes() || !c.Alters(i) && !(c.Retimes() && storesDeadlines(o.cfg)) {
			continue
		}
		if b := h.engine.unsentBacklog(k); b != nil && (b.pattern != o.cfg.Pattern || !o.cfg.Behind) {
			return "ORIGIN refused: the key has an unsent write of the earlier line " + b.pattern + ", which would " +
				"overwrite this one; start with that line and send ORIGIN WAIT, or see ORIGIN UNSENT and ORIGIN DROP"
		}
		// Write-through calls, module commands and the commands in a script have their own checks.
		if !o.cfg.Behind || c.Cmd.TypeNoun() != "" || c.Cmd.Handler != nil {
			continue
		}
		errMsg := cmp.Or(deletionRefusal(c, o.cfg, now), o.form().Refusal(nil, c, i))
		if errMsg != "" {
			return errMsg
		}
	}
	return ""
}

// A flush or an expiration drops only a key's cached copy, and the origin keeps the value. Neither may reach the origin
// as a deletion, and no later write may mistake the missing copy for a missing value.

// forever is later than any deadline.
const forever cache.Millis = math.MaxInt64

// deadlineInArgs returns the deadline that a call's arguments specify for its keys, or forever.
func deadlineInArgs(c *cache.Call, now cache.Millis) cache.Millis {
	var options [][]byte
	if c.Cmd.Has(cache.TakesUnixTime) {
		now = 0
	}
	switch cmd := c.Cmd; {
	case cmd.Group == "hash": // hash commands set deadlines on fields, not keys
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
		if options == nil { // the options directly follow the key
			options = c.Args[2:]
		}
	}
	for i := len(options) - 1; i > 0; i-- { // the last option wins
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

// deadlineAfter returns from plus number times unit. A negative number counts as 0, and an invalid one gives forever.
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
func deletionRefusal(c *cache.Call, cfg *config.Origin, now cache.Millis) string {
	switch {
	case c.Cmd.DatabaseAt != 0 && c.DB == 0 && c.Target() != 0:
		return otherDatabaseError(cfg)
	case c.Retimes() || deadlineInArgs(c, now) > now || storesDeadlines(cfg) || cfg.Types() == config.AllTypes:
		return ""
	}
	return pastDeadlineError(cfg)
}

func otherDatabaseError(cfg *config.Origin) string {
	return "ORIGIN refused: the keys of " + cfg.Pattern + " are in database 0"
}

func pastDeadlineError(cfg *config.Origin) string {
	return "ORIGIN refused: a write to " + cfg.Pattern + " with a TTL in the past would delete the key in its " +
		"origin; give it a later one, or use DEL"
}

// dropRefusal returns the error for a transaction that drops a cached copy and then needs it for a write to an origin,
// or "". Keys cannot be loaded in the middle of a transaction.
func (e *Engine) dropRefusal(first *cache.Call, now cache.Millis) string {
	// dropped is indexed by key hash. An entry is false if the key was replaced or deleted after it was dropped.
	flushed, dropped := false, map[uint64]bool{}
	for c := first; c != nil; c = c.Next {
		if flushesCopies(c) && e.hasLog() { // without a log, the flush runs after the writes
			flushed = true
			clear(dropped)
		}
		drops := c.Retimes() && deadlineInArgs(c, now) <= now
		if !drops && !flushed && len(dropped) == 0 || c.Cmd.Handler != nil {
			continue
		}
		var lacking *config.Origin
		writes := false
		for i := range c.Keys {
			k := &c.Keys[i]
			cfg := e.configOf(k)
			if cfg == nil || !c.InZero(i) {
				continue
			}
			timed := (c.Retimes() || keepsTTL(c)) && (storesDeadlines(cfg) || isEntire(cfg))
			writes = writes || cfg.Writes() && (timed || c.Alters(i) && !c.Cmd.Has(cache.MayRetime))
			switch gone, known := dropped[k.Hash]; {
			case drops && !timed:
				dropped[k.Hash] = true
			case c.Needs(i) || timed:
				if gone || flushed && !known {
					lacking = cfg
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
