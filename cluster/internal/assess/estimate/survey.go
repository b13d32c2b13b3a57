package estimate

import (
	"slices"

	"duva/cache"
)

// Key is a key of the source.
type Key struct {
	DB   *Database
	Name string
	Type string // as TYPE names it
	Size int64  // a rough size in bytes, which decides the chance to be sampled

	// The caller sets these for the keys of the sample.
	Memory int64  // the bytes that the key takes in the server
	Value  *Value // nil: the key has vanished

	priority float64
}

// identity tells the keys of a source apart.
type identity struct {
	db   int
	name string
}

func (k *Key) identity() identity { return identity{k.DB.Number, k.Name} }

// Survey has the sizes of all keys of a Source or of a random part of them, and draws the sample from these.
type Survey struct {
	source *Source
	sample sample
	names  nameShapes

	// A key of hugeFrom bytes or more stands only for itself. The survey finds such keys by luck, so a multiple of them
	// would be far off.
	hugeFrom        int64
	hugeKeys        map[string]int64 // by type
	hugeBytes       float64
	hugeLackedBytes float64           // the part of hugeBytes in types that Duva lacks
	found           map[identity]bool // by the search; a source has room for at most hugePart of them

	lacked  map[string]int64 // the keys that Duva cannot hold, by the reason
	refused int64            // the keys that the server did not let us read
}

const (
	hugePart  = 2000 // of the source's memory, from which a key is huge
	leastHuge = 128 << 10

	// mostReasons limits Survey.lacked. The keys of further reasons are counted together.
	mostReasons = 16
)

// NewSurvey returns an empty survey. The source must have all its nodes.
func NewSurvey(source *Source) *Survey {
	return &Survey{
		source:   source,
		sample:   newSample(),
		hugeFrom: max(source.used/hugePart, leastHuge),
		hugeKeys: map[string]int64{},
		found:    map[identity]bool{},
		lacked:   map[string]int64{},
	}
}

// Add adds the next key of a database. Their order must not depend on their sizes, which holds for SCAN.
func (s *Survey) Add(k Key) {
	s.names.add(k.Name)
	s.add(k)
}

// add returns the key in the sample, or nil if it has not entered it.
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
		k.DB.lackedBytes += size
		return nil
	}
	return s.sample.offer(k)
}

// AddFound adds a key from the search among the keys that the survey has not seen. Only a huge one counts, because the
// seen keys stand for the others. The search may find a key several times.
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
		s.hugeLackedBytes += float64(k.Size)
		return nil
	}
	return s.sample.offer(k)
}

// AddRefused is Add for a key whose size the server does not tell.
func (s *Survey) AddRefused(db *Database) {
	db.seen++
	s.refused++
}

// AllRefused reports whether the survey has seen keys, but may read none.
func (s *Survey) AllRefused() bool { return s.refused > 0 && s.refused == s.Seen() }

func (s *Survey) isHuge(k *Key) bool { return k.Size >= s.hugeFrom }

// coreTypes has the names of the types, in the order of rdb.Shape.
var coreTypes = []string{"string", "list", "set", "hash", "zset", "stream"}

// admit reports whether Duva can hold a key, and counts it otherwise.
func (s *Survey) admit(k *Key) bool {
	switch {
	case k.DB.Number >= cache.MaxDatabases:
		s.addLacked("a database number above 65535")
	case !slices.Contains(coreTypes, k.Type) && !cache.LoadsModule(k.Type):
		s.addLacked("the type " + k.Type)
	default:
		return true
	}
	return false
}

func (s *Survey) addLacked(reason string) {
	if len(s.lacked) >= mostReasons && s.lacked[reason] == 0 {
		reason = "other types"
	}
	s.lacked[reason]++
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

// Sample ends the survey, and returns the keys whose values the caller reads, in this order.
func (s *Survey) Sample() []*Key { return s.sample.sorted() }

// Shorten keeps only the first n keys of Sample, for a caller that has run out of time or memory. They are still a fair
// sample.
func (s *Survey) Shorten(n int) { s.sample.shorten(n) }
