package cache

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// Nobody loads the keys that the patterns of SORT name, because they are not known before the command runs. So SORT is
// refused if it would take such a key for absent although its origin may have it.

// patternOrigins is an optional interface of Origins.
type patternOrigins interface {
	// Unloaded reports whether a call must fail because a key is missing that one of its patterns names.
	Unloaded(c *Call, k *Key) bool
}

// refusesUnloaded writes an error if patterns name a key for the elements that is not loaded, and reports if it has.
func (s *Space) refusesUnloaded(c *Call, elements [][]byte, patterns ...[]byte) bool {
	if !s.HasOrigins() || c.DB != 0 {
		return false
	}
	p, fault := patternLookup{s: s, c: c}, ""
	for _, pattern := range patterns {
		prefix, suffix, _, names := cutPattern(pattern)
		for i := 0; names && i < len(elements); i++ {
			k := p.key(prefix, elements[i], suffix)
			origins, ok := s.store(&k).origins.(patternOrigins)
			if ok && !s.Exists(0, &k, c.Now) && origins.Unloaded(c, &k) && fault == "" {
				fault = fmt.Sprintf("ORIGIN refused: SORT needs the key %.100q, which is not in the cache; "+
					"read such keys first, or use ORIGIN FILL", k.Bytes)
			}
			s.pause(c, lookupWork)
		}
	}
	if fault != "" {
		c.Reply.Error(fault)
	}
	return fault != ""
}

// PatternRefusal returns the error for a SORT whose BY or GET may name keys with the pattern of an origin, or "". It is
// for calls whose effect must not depend on what a replica knows about missing keys.
func (c *Call) PatternRefusal(origin string) string {
	if c.DB != 0 || c.Cmd.Name != "sort" && c.Cmd.Name != "sort_ro" {
		return ""
	}
	r, text := parseSort(c.Cmd, c.Args)
	parts := strings.Split(origin, "*")
	first, last := []byte(parts[0]), []byte(parts[len(parts)-1])
	overlaps := func(pattern []byte) bool {
		prefix, suffix, _, names := cutPattern(pattern)
		return names && (bytes.HasPrefix(prefix, first) || bytes.HasPrefix(first, prefix)) &&
			(bytes.HasSuffix(suffix, last) || bytes.HasSuffix(last, suffix))
	}
	if text != "" || !overlaps(r.by) && !slices.ContainsFunc(r.get, overlaps) {
		return ""
	}
	return "ORIGIN refused: SORT cannot load keys of " + origin + " for BY or GET; send it without STORE, " +
		"and outside of scripts"
}
