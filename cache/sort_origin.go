package cache

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// SORT's BY and GET patterns refer to keys that are not among its arguments. A survey finds the ones that are missing
// from the cache, and the call waits while they are loaded from their origins. The survey is repeated until no key is
// missing, because the keys for GET depend on the values for BY, and because other clients keep writing.

// sorter is an optional interface of Command.Handler.
type sorter interface {
	// SortPatterns returns the BY and GET patterns that a script call may pass to SORT.
	SortPatterns(args [][]byte) []string
}

// sortLoads tracks the loads for a call or transaction. Its size is limited by the number of keys that its surveys
// find.
type sortLoads struct {
	missing  []Key // missing in the last survey, and not requested yet
	asked    []Key
	errReply string

	// absent maps each key that its origin doesn't have to the value of Writes at that time. The cache's own record of
	// a miss may be gone before the last key is loaded.
	absent map[string]uint32

	// sources maps each argument key that existed at the last check to its store's eviction count at that time.
	sources map[*Key]uint64

	surveys, loads, maxMissing int // maxMissing is the most keys missing in one survey
}

const (
	// sortWindow is how many keys a call requests at a time, so that it doesn't hold up other clients' loads for long.
	sortWindow = 64

	// A call fails after maxSurveys surveys, or after sortReloads loads per key plus sortSlack more. At that point, its
	// keys either don't fit in the cache together or change faster than they can be loaded.
	maxSurveys  = 100
	sortReloads = 3
	sortSlack   = 1000
)

const errSortLoads = "ORIGIN a key cannot be loaded: the keys for BY and GET of SORT change too fast, or do not fit " +
	"into maxmemory together; sort fewer elements"

// SortsRows reports whether a call's SORT patterns may refer to keys that have origins.
func (s *Space) SortsRows(c *Call) bool {
	if c.Cmd.Handler == nil && c.Cmd.Scope == ScopeKeys {
		return false // the common case
	}
	origins := s.stores[0].origins
	if script, is := c.Cmd.Handler.(sorter); is {
		return origins != nil && slices.ContainsFunc(script.SortPatterns(c.Args), func(pattern string) bool {
			overlaps := func(origin string) bool { return overlap([]byte(pattern), origin) }
			return slices.ContainsFunc(origins.Patterns(), overlaps)
		})
	}
	return origins != nil && c.sortPatterns() != nil && slices.ContainsFunc(origins.Patterns(), c.PatternsOverlap)
}

// LoadSorted asks the origins for the keys that SORT patterns refer to. It covers the given call and, in a transaction,
// all later calls. The keys in the calls' arguments must already be loaded. A result of Unknown means that there is
// nothing left to load, and the calls must then run before any other write.
func (s *Space) LoadSorted(b *Batch, first *Call, now Millis) (next Absence, errReply string) {
	end := first.Next
	if b.Whole {
		end = nil
	}
	for c := first; c != end && first.sorts == nil; c = c.Next {
		if s.SortsRows(c) {
			first.sorts = &sortLoads{absent: map[string]uint32{}, sources: map[*Key]uint64{}}
		}
	}
	l := first.sorts
	if l == nil || first.Verdict > Accepted {
		return Unknown, ""
	}
	for c := first; c != end; c = c.Next {
		l.guardSources(s, c, now)
	}
	waits := l.askNext(s, now)
	if !waits && l.errReply == "" {
		s.survey(first, end, now)
		waits = l.askNext(s, now)
	}
	switch {
	case waits:
		b.Waits = 0 // these waits are limited by maxSurveys and sortReloads instead
		return Awaited, ""
	case l.errReply != "":
		return Failed, l.errReply
	}
	return Unknown, ""
}

// guardSources marks a call's keys as accessed, to protect them from eviction. The call fails if its loads may have
// evicted one of them anyway.
func (l *sortLoads) guardSources(s *Space, c *Call, now Millis) {
	for i := range c.Keys {
		k := &c.Keys[i]
		before, existed := l.sources[k]
		delete(l.sources, k)
		evictions := s.store(k).evicted
		if it, exists := s.findAt(c.DB, k, now); exists {
			it.look(dryRunOf(c, now))
			l.sources[k] = evictions
		} else if existed && evictions != before {
			l.errReply = errSortLoads
		}
	}
}

// askNext collects the results of the last window of requests and starts the next window. It reports whether the call
// has to wait.
func (l *sortLoads) askNext(s *Space, now Millis) (waits bool) {
	for i := range l.asked {
		waits = l.ask(s, &l.asked[i], now) || waits
	}
	l.asked = nil
	for ; len(l.missing) > 0 && len(l.asked) < sortWindow; l.missing = l.missing[1:] {
		if l.ask(s, &l.missing[0], now) {
			l.asked = append(l.asked, l.missing[0])
		}
	}
	l.loads += len(l.asked)
	return waits || l.asked != nil
}

// ask requests k from its origin if it is missing, and reports whether a load is in progress.
func (l *sortLoads) ask(s *Space, k *Key, now Millis) bool {
	if l.errReply != "" || !l.isMissing(s, k, now) {
		return false
	}
	origins := s.store(k).origins
	next, errReply := origins.Missing(k, now)
	if next == Unknown {
		l.absent[string(k.Bytes)] = origins.Writes(k)
	}
	l.errReply = errReply
	return next == Awaited
}

func (l *sortLoads) isMissing(s *Space, k *Key, now Millis) bool {
	if !s.Has(k) || s.Exists(0, k, now) {
		return false
	}
	writes, absent := l.absent[string(k.Bytes)]
	return !absent || writes != s.store(k).origins.Writes(k)
}

// survey finds the keys that are missing for the calls from first up to, but not including, end.
func (s *Space) survey(first, end *Call, now Millis) {
	l := first.sorts
	note := func(k Key) {
		if l.isMissing(s, &k, now) {
			k.Bytes = slices.Clone(k.Bytes)
			l.missing = append(l.missing, k)
		}
	}
	if calls := withDependencies(first, end, s.SortsRows); len(calls) == 1 && calls[0].Cmd.Handler == nil {
		s.trySort(dryRunOf(calls[0], now), func(k Key) bool {
			note(k)
			return false
		})
	} else {
		copies, origins := s.newCopies(note), s.stores[0].origins.Patterns()
		for _, c := range calls {
			c.Rehearsal = copies.rehearse(c, now, origins)
		}
	}
	l.surveys, l.maxMissing = l.surveys+1, max(l.maxMissing, len(l.missing))
	if len(l.missing) > 0 && (l.surveys > maxSurveys || l.loads > sortReloads*l.maxMissing+sortSlack) {
		l.errReply = errSortLoads
	}
}

// unloadedFault returns an error reply if the patterns, applied to elements, refer to a key that should have been
// loaded but was not. It checks nothing unless r.lacks is set or the call has a Rehearsal.
func (s *Space) unloadedFault(c *Call, r *sortRequest, elements [][]byte, patterns ...[]byte) (errReply string) {
	isMissing := r.lacks
	if isMissing == nil {
		if c.Rehearsal == nil || c.DB != 0 {
			return ""
		}
		isMissing = func(k Key) bool { return s.isUnexpectedMiss(c, k) }
	}
	p := patternLookup{s: s, c: c}
	for _, pattern := range patterns {
		prefix, suffix, _, names := cutPattern(pattern)
		for i := 0; names && i < len(elements); i++ {
			if isMissing(p.key(prefix, elements[i], suffix)) && errReply == "" {
				errReply = fmt.Sprintf("ORIGIN a key cannot be loaded: the keys of %.100q depend on the time or on a "+
					"whole database; send SORT as a command of its own", pattern)
			}
			s.pause(c, lookupWork)
		}
	}
	return errReply
}

// PatternKeys calls isMissing for each key that the SORT call c would read for BY at time now. If none is missing, it
// does the same for GET. It changes nothing. A key's bytes are valid only during the callback.
//
// c is in a list of calls whose head is the argument first. The calls ahead of c will run before it, and known is false
// if their effect on the SORT can't be predicted.
func (s *Space) PatternKeys(first, c *Call, now Millis, isMissing func(Key) bool) (known bool) {
	calls := withDependencies(first, c.Next, func(other *Call) bool { return other == c })
	writes, trial := calls[:len(calls)-1], dryRunOf(c, now)
	if slices.ContainsFunc(writes, (*Call).unpredictable) {
		return false
	}
	if len(writes) > 0 {
		copies := s.newCopies(nil)
		for _, write := range writes {
			copies.rehearse(write, now, nil)
		}
		(&Rehearsal{copies: copies}).Supply(trial)
		s = copies.space
	}
	s.trySort(trial, isMissing)
	return true
}

// trySort implements PatternKeys for a SORT with no calls before it.
func (s *Space) trySort(trial *Call, isMissing func(Key) bool) {
	r, errReply := parseSort(trial.Cmd, trial.Args)
	r.lacks = isMissing
	if it, found := s.find(trial, &trial.Keys[0]); found && errReply == "" {
		s.sortResult(trial, &r, it)
	}
}

// sortPatterns returns the BY and GET patterns if the call is a valid SORT, and nil otherwise.
func (c *Call) sortPatterns() [][]byte {
	if !c.Cmd.facts().hasPrivate(sorts) {
		return nil
	}
	r, errReply := parseSort(c.Cmd, c.Args)
	if errReply != "" {
		return nil
	}
	return append(r.get, r.by)
}

// PatternsOverlap reports whether the call is a SORT whose BY or GET may refer to keys that match an origin's pattern.
func (c *Call) PatternsOverlap(origin string) bool {
	return c.DB == 0 && slices.ContainsFunc(c.sortPatterns(), func(p []byte) bool { return overlap(p, origin) })
}

func overlap(pattern []byte, origin string) bool {
	parts := strings.Split(origin, "*")
	first, last := []byte(parts[0]), []byte(parts[len(parts)-1])
	prefix, suffix, _, names := cutPattern(pattern)
	return names && (bytes.HasPrefix(prefix, first) || bytes.HasPrefix(first, prefix)) &&
		(bytes.HasSuffix(suffix, last) || bytes.HasSuffix(last, suffix))
}
