package estimate

import (
	"slices"

	"duva/cache"
)

// Key is a key of the source.
type Key struct {
	DB   *Database
	Name string
	Type string // as returned by TYPE
	Size int64  // approximate size in bytes, which determines the probability of being sampled

	// The caller sets these fields for the sampled keys.
	Memory int64  // the bytes that the key uses in the server
	Value  *Value // nil if the key has disappeared

	priority float64
}

// identity uniquely identifies a key within a source.
type identity struct {
	db   int
	name string
}

func (k *Key) identity() identity { return identity{k.DB.Number, k.Name} }

// Survey records the sizes of all of a Source's keys, or of a random subset, and draws the sample from them.
type Survey struct {
	source *Source
	sample sample
	names  nameShapes

	// A key of at least hugeFrom bytes is called huge. It represents only itself, because the survey finds such keys by
	// luck, and extrapolating from them would be far off.
	hugeFrom             int64
	hugeKeys             map[string]int64 // by type
	hugeBytes            float64
	hugeUnsupportedBytes float64           // the part of hugeBytes that Duva cannot store
	found                map[identity]bool // huge keys passed to AddFound; a source can hold at most hugePart of them

	unsupported map[string]int64 // the number of keys that Duva cannot store, by reason
	refused     int64            // the keys that the server did not let us read
}

const (
	hugePart = 2000 // a huge key uses at least 1/hugePart of the source's memory, and at least minHuge bytes
	minHuge  = 128 << 10

	// maxReasons limits the size of Survey.unsupported. Keys with further reasons are counted together.
	maxReasons = 16
)

// NewSurvey returns an empty survey. All nodes must already have been added to source.
func NewSurvey(source *Source) *Survey {
	return &Survey{
		source:      source,
		sample:      newSample(),
		hugeFrom:    max(source.used/hugePart, minHuge),
		hugeKeys:    map[string]int64{},
		found:       map[identity]bool{},
		unsupported: map[string]int64{},
	}
}

// Add adds a database's next key. The order of the keys must not depend on their sizes, which is true of SCAN.
func (s *Survey) Add(k Key) {
	s.names.add(k.Name)
	s.add(k)
}

// add returns the sample's copy of the key, or nil if it was not sampled.
func (s *Survey) add(k Key) *Key {
	size := float64(k.Size)
	k.DB.seen++
	if s.isHuge(&k) {
		k.DB.hugeBytes += size
		return s.addHuge(k)
	}
	k.DB.bytes += size
	k.DB.squares += size * size
	if !s.admit(&k) {
		k.DB.unsupportedBytes += size
		return nil
	}
	return s.sample.offer(k)
}

// AddFound adds a key that the caller found while searching for huge keys that the survey missed. Only a huge key
// counts, because the surveyed keys already represent the others. The same key may be added several times.
func (s *Survey) AddFound(k Key) {
	if !s.isHuge(&k) {
		s.names.add(k.Name)
	} else if !s.found[k.identity()] {
		s.found[k.identity()] = true
		s.addHuge(k)
	}
}

func (s *Survey) addHuge(k Key) *Key {
	s.hugeKeys[k.Type]++
	s.hugeBytes += float64(k.Size)
	if !s.admit(&k) {
		s.hugeUnsupportedBytes += float64(k.Size)
		return nil
	}
	return s.sample.offer(k)
}

// AddRefused counts a key whose size the server refused to report.
func (s *Survey) AddRefused(db *Database) {
	db.seen++
	s.refused++
}

// AllRefused reports whether the survey has seen keys, but was not allowed to read any.
func (s *Survey) AllRefused() bool { return s.refused > 0 && s.refused == s.Seen() }

func (s *Survey) isHuge(k *Key) bool { return k.Size >= s.hugeFrom }

// coreTypes lists the type names, indexed by rdb.Shape.
var coreTypes = []string{"string", "list", "set", "hash", "zset", "stream"}

// admit reports whether Duva can store a key. If not, it counts the key as unsupported.
func (s *Survey) admit(k *Key) bool {
	switch {
	case k.DB.Number >= cache.MaxDatabases:
		s.addUnsupported("a database number above 65535")
	case !slices.Contains(coreTypes, k.Type) && !cache.LoadsModule(k.Type) && cache.MapLoader(k.Type) == nil:
		s.addUnsupported("the type " + k.Type)
	default:
		return true
	}
	return false
}

func (s *Survey) addUnsupported(reason string) {
	if len(s.unsupported) >= maxReasons && s.unsupported[reason] == 0 {
		reason = "other types"
	}
	s.unsupported[reason]++
}

// Seen returns the number of keys in the survey.
func (s *Survey) Seen() (n int64) {
	for _, db := range s.source.Databases {
		n += db.seen
	}
	return n
}

func (s *Survey) complete() bool {
	return !slices.ContainsFunc(s.source.Databases, func(db *Database) bool { return !db.Complete })
}

// Sample ends the survey, and returns the keys whose values the caller should read, in that order.
func (s *Survey) Sample() []*Key { return s.sample.sorted() }

// Shorten keeps only the first n keys of Sample, for a caller that has run out of time or memory. They are still a fair
// sample.
func (s *Survey) Shorten(n int) { s.sample.shorten(n) }
