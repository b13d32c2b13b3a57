package driver

import (
	"sync"
	"sync/atomic"
	"time"

	"duva/cluster/internal/origincache/driver/keyvariants"
	"duva/cluster/internal/origincache/freshness"
	"duva/cluster/origin"
)

// spellings is the knowledge about the keys of a line that its loads and its feed share: see package keyvariants.
type spellings struct {
	schema atomic.Pointer[keySchema] // nil: the feed has described none

	mu        sync.Mutex
	irregular keyvariants.Register
}

// keySchema describes the keys of a line between two migrations.
type keySchema struct {
	rule    keyvariants.Rule
	pattern origin.Pattern
	since   time.Time
}

// SetSpelling passes the rule for the keys after each change of the schema. All keys must be outdated afterwards.
func (l *Line) SetSpelling(rule keyvariants.Rule) {
	l.spellings.schema.Store(&keySchema{rule, origin.NewPattern(l.Settings.Pattern), time.Now()})
}

// Spelling returns the last rule of SetSpelling, or nil.
func (l *Line) Spelling() keyvariants.Rule {
	if s := l.spellings.schema.Load(); s != nil {
		return s.rule
	}
	return nil
}

// MigratedSince reports whether SetSpelling was called at or after some time.
func (l *Line) MigratedSince(t time.Time) bool {
	s := l.spellings.schema.Load()
	return s != nil && !s.since.Before(t)
}

// inexact returns the schema if a row may have several keys, and otherwise nil.
func (s *spellings) inexact() *keySchema {
	if schema := s.schema.Load(); schema != nil && !schema.rule.Exact() {
		return schema
	}
	return nil
}

// NoteKey must precede each load and each write of a key, if the driver calls SetSpelling.
func (l *Line) NoteKey(key origin.Key) {
	if s := l.spellings.inexact(); s != nil && !s.rule.Regular(key.Stars) {
		l.spellings.mu.Lock()
		defer l.spellings.mu.Unlock()
		l.spellings.irregular.Add(s.rule, key.Name, key.Stars)
	}
}

// Irregular implements freshness.IrregularKeys.
func (l *Line) Irregular() func(key []byte) bool {
	s := l.spellings.inexact()
	if s == nil {
		return nil
	}
	return func(key []byte) bool {
		stars, _ := s.pattern.Match(nil, key)
		return !s.rule.Regular(stars)
	}
}

// appendRegular appends the regular keys of a changed row.
func (r *reporter) appendRegular(keys, values [][]byte) [][]byte {
	s := r.line.spellings.inexact()
	if s == nil {
		return append(keys, r.pattern.Key(values))
	}
	all := s.rule.Spell(values)
	if all == nil {
		r.line.OutdateAll(freshness.Spelling)
	}
	for _, stars := range all {
		keys = append(keys, r.pattern.Key(stars))
	}
	return keys
}

// appendIrregular appends the other spellings of changed keys that this node may have cached.
func (l *Line) appendIrregular(keys [][]byte) [][]byte {
	l.spellings.mu.Lock()
	defer l.spellings.mu.Unlock()
	others, all := l.spellings.irregular.Take(keys)
	if all {
		l.OutdateAll(freshness.Spelling)
	}
	return append(keys, others...)
}
