package cache

import (
	"bytes"

	"duva/cache/timeseries/labelindex"
	"duva/cache/types"
)

// RuleCheck looks for a compaction rule whose keys are in different slots. It makes a pass over all rules, in steps,
// whenever a key has been linked and otherwise once a minute, because spread-keys may change the slots. The zero value
// is ready to use.
type RuleCheck struct {
	sources []ruleSources // left in this pass
	began   Millis
	added   uint64 // linkFilter.added when the pass began
}

// ruleSources holds the sources of rules in one database.
type ruleSources struct {
	db      int
	entries []*labelindex.Entry
}

const (
	ruleCheckPeriod = 60_000 // milliseconds
	ruleCheckKeys   = 1000   // looked up in one step, which then takes about 0.2 ms
)

// Step continues the check. If it finds such a rule, it returns copies of its keys and ends the pass. The Space must
// have all shards.
func (k *RuleCheck) Step(s *Space, now Millis) (source, destination []byte, found bool) {
	if added := s.links.added.Load(); len(k.sources) == 0 && (added != k.added || now-k.began >= ruleCheckPeriod) {
		k.begin(s)
		k.began, k.added = now, added
	}
	for keys := 0; len(k.sources) > 0 && keys < ruleCheckKeys; {
		next := &k.sources[0]
		if len(next.entries) == 0 {
			k.sources = k.sources[1:]
			continue
		}
		source, next.entries = []byte(next.entries[0].Key), next.entries[1:]
		destination, found = s.ruleAcrossSlots(next.db, source, now, &keys)
		if found {
			k.sources = nil
			return source, bytes.Clone(destination), true
		}
	}
	return nil, nil, false
}

func (k *RuleCheck) begin(s *Space) {
	k.sources = nil
	for home := range s.eachHome {
		for _, d := range home.dicts {
			if d != nil && d.labels != nil {
				entries := append([]*labelindex.Entry(nil), d.labels.List(labelindex.HasRules)...)
				k.sources = append(k.sources, ruleSources{d.db, entries})
			}
		}
	}
}

// ruleAcrossSlots returns the destination of a valid rule of source that is in another slot. It adds the number of keys
// that it has examined to keys.
func (s *Space) ruleAcrossSlots(db int, source []byte, now Millis, keys *int) (destination []byte, found bool) {
	var v types.Container
	from := s.layout.Key(source)
	it, _ := s.findAt(db, &from, now)
	names := it.linkedNames()
	*keys += 1 + len(names)
	for _, name := range names {
		to := s.layout.Key(name)
		if to.slot(s.layout) == from.slot(s.layout) {
			continue
		}
		other, _ := s.findAt(db, &to, now)
		if series, ok := other.series(&v); ok {
			if recorded, ok := series.Source(); ok && bytes.Equal(recorded, source) {
				return name, true
			}
		}
	}
	return nil, false
}
