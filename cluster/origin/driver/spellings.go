package driver

import (
	"sync"
	"sync/atomic"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/driver/keyvariants"
)

// spellings holds the state that an origin's loads and feed share about rows with several keys, as under a
// case-insensitive collation. A key is regular if it can be derived from the row, such as ann or ANN, and irregular if
// it has to be remembered, such as Ann. See package keyvariants.
type spellings struct {
	schema atomic.Pointer[keySchema] // nil until SetSpelling is called

	mu        sync.Mutex
	irregular keyvariants.Registry
}

// keySchema describes an origin's keys between two migrations.
type keySchema struct {
	rule    keyvariants.Rule
	pattern origin.Pattern
	since   time.Time
}

// SetSpelling sets the rule for key variants after each schema change. The caller must then invalidate all keys.
func (o *Origin) SetSpelling(rule keyvariants.Rule) {
	o.spellings.schema.Store(&keySchema{rule, origin.NewPattern(o.Settings.Pattern), time.Now()})
}

// Spelling returns the rule last passed to SetSpelling, or nil.
func (o *Origin) Spelling() keyvariants.Rule {
	if s := o.spellings.schema.Load(); s != nil {
		return s.rule
	}
	return nil
}

// MigratedSince reports whether SetSpelling was called at or after t.
func (o *Origin) MigratedSince(t time.Time) bool {
	s := o.spellings.schema.Load()
	return s != nil && !s.since.Before(t)
}

// inexact returns the schema if a row may have several keys, and otherwise nil.
func (s *spellings) inexact() *keySchema {
	if schema := s.schema.Load(); schema != nil && !schema.rule.Exact() {
		return schema
	}
	return nil
}

// NoteKey remembers key if it is irregular. A driver that calls SetSpelling must call NoteKey before every load and
// write.
func (o *Origin) NoteKey(key origin.Key) {
	if s := o.spellings.inexact(); s != nil && !s.rule.Regular(key.Stars) {
		o.spellings.mu.Lock()
		defer o.spellings.mu.Unlock()
		o.spellings.irregular.Add(s.rule, key.Name, key.Stars)
	}
}

// Irregular implements origin.IrregularKeys.
func (o *Origin) Irregular() func(key []byte) bool {
	s := o.spellings.inexact()
	if s == nil {
		return nil
	}
	return func(key []byte) bool {
		wildcards, _ := s.pattern.Match(nil, key)
		return !s.rule.Regular(wildcards)
	}
}

// appendRegular appends the regular keys of a changed row.
func (r *reporter) appendRegular(keys, values [][]byte) [][]byte {
	s := r.origin.spellings.inexact()
	if s == nil {
		return append(keys, r.pattern.Key(values))
	}
	all := s.rule.Spell(values)
	if all == nil {
		r.origin.InvalidateAll(origin.ReasonSpelling)
	}
	for _, wildcards := range all {
		keys = append(keys, r.pattern.Key(wildcards))
	}
	return keys
}

// appendIrregular appends the other spellings of changed keys that this node may have cached.
func (o *Origin) appendIrregular(keys [][]byte) [][]byte {
	o.spellings.mu.Lock()
	defer o.spellings.mu.Unlock()
	others, all := o.spellings.irregular.Take(keys)
	if all {
		o.InvalidateAll(origin.ReasonSpelling)
	}
	return append(keys, others...)
}
