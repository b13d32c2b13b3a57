package cache

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"duva/resp"
)

// The keys that the patterns of SORT name are not among those that are loaded for a call. So SORT is refused if it
// would take such a key for absent although its origin may have it.

// patternOrigins is an optional interface of Origins.
type patternOrigins interface {
	// Unloaded reports whether a call must fail because a key is missing that one of its patterns names.
	Unloaded(c *Call, k *Key) bool
}

// unloadedFault returns an error if patterns name a key for the elements that is not loaded, or "".
func (s *Space) unloadedFault(c *Call, r *sortRequest, elements [][]byte, patterns ...[]byte) (fault string) {
	if r.lacks == nil && (!s.HasOrigins() || c.DB != 0) {
		return ""
	}
	p := patternLookup{s: s, c: c}
	for _, pattern := range patterns {
		prefix, suffix, _, names := cutPattern(pattern)
		for i := 0; names && i < len(elements); i++ {
			k := p.key(prefix, elements[i], suffix)
			if s.unloaded(c, r, k) && fault == "" {
				fault = fmt.Sprintf("ORIGIN refused: SORT needs the key %.100q, which is not in the cache; "+
					"read such keys first, or use ORIGIN FILL", k.Bytes)
			}
			s.pause(c, lookupWork)
		}
	}
	return fault
}

// unloaded reports whether a SORT lacks a key that one of its patterns names.
func (s *Space) unloaded(c *Call, r *sortRequest, k Key) bool {
	if r.lacks != nil {
		return r.lacks(k)
	}
	origins, ok := s.store(&k).origins.(patternOrigins)
	return ok && !s.Exists(0, &k, c.Now) && origins.Unloaded(c, &k)
}

// PatternKeys calls lacks for each key that a SORT would read for BY at some time. If none is lacking, it does the same
// for GET. It changes nothing. The bytes of a key are valid only during the call of lacks.
//
// The calls from first up to c will run before the SORT. known is false if their effect on it cannot be foreseen.
func (s *Space) PatternKeys(first, c *Call, now Millis, lacks func(Key) bool) (known bool) {
	writes, inputs, known := causesOf(&c.Keys[0], first, c)
	if !known {
		return false
	}
	source := s
	if len(writes) > 0 {
		source = s.rehearse(writes, inputs, now)
	}
	trial := &Call{Cmd: c.Cmd, Args: c.Args, Keys: c.Keys, DB: c.DB, Marks: c.Marks, Now: now}
	r, text := parseSort(c.Cmd, c.Args)
	r.lacks = lacks
	if it, found := source.find(trial, &c.Keys[0]); found && text == "" {
		s.sortResult(trial, &r, it)
	}
	return true
}

// causesOf returns the calls from first up to end on which the value of a key in database 0 depends, and their keys by
// hash. known is false if the value depends on anything else.
func causesOf(k *Key, first, end *Call) (writes []*Call, inputs map[uint64]*Key, known bool) {
	var all []*Call
	for c := first; c != end; c = c.Next {
		if c.Cmd.Flags&Write != 0 {
			all = append(all, c)
		}
	}
	inputs = map[uint64]*Key{k.Hash: k}
	for _, c := range slices.Backward(all) {
		matters := len(c.Keys) == 0 || c.Cmd.Handler != nil // a script may write any key
		for i := range c.Keys {
			matters = matters || inputs[c.Keys[i].Hash] != nil && (c.Alters(i) || c.Retimes())
		}
		if !matters {
			continue
		}
		if !c.predictable() {
			return nil, nil, false
		}
		writes = append(writes, c)
		for i := range c.Keys {
			inputs[c.Keys[i].Hash] = &c.Keys[i]
		}
	}
	slices.Reverse(writes)
	return writes, inputs, true
}

// predictable reports whether the effect of a write follows from its arguments and from its keys in database 0.
func (c *Call) predictable() bool {
	return len(c.Keys) > 0 && c.DB == 0 && c.Target() == 0 && c.Cmd.Handler == nil && c.Cmd.Name != "spop" &&
		!c.PatternsOverlap("*")
}

// rehearse runs writes on copies of their keys, and returns the space with the results.
func (s *Space) rehearse(writes []*Call, inputs map[uint64]*Key, now Millis) *Space {
	d := NewDraft(*s.layout)
	for _, k := range inputs {
		d.Take(s, k, now)
	}
	for _, c := range writes {
		d.Run(&Call{Cmd: c.Cmd, Args: c.Args, Keys: c.Keys, Now: now, Reply: new(resp.Reply)}, s)
	}
	return d.space
}

// PatternsOverlap reports whether a call is a SORT whose BY or GET may name keys with the pattern of an origin.
func (c *Call) PatternsOverlap(origin string) bool {
	if c.DB != 0 || c.Cmd.Name != "sort" && c.Cmd.Name != "sort_ro" {
		return false
	}
	r, text := parseSort(c.Cmd, c.Args)
	parts := strings.Split(origin, "*")
	first, last := []byte(parts[0]), []byte(parts[len(parts)-1])
	overlaps := func(pattern []byte) bool {
		prefix, suffix, _, names := cutPattern(pattern)
		return names && (bytes.HasPrefix(prefix, first) || bytes.HasPrefix(first, prefix)) &&
			(bytes.HasSuffix(suffix, last) || bytes.HasSuffix(last, suffix))
	}
	return text == "" && (overlaps(r.by) || slices.ContainsFunc(r.get, overlaps))
}
