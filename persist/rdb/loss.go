package rdb

import "fmt"

// Loss describes a value, part of a value, or other data that Duva cannot load.
type Loss struct {
	offset  int64
	DB      int
	Key     string
	What    string // such as "an array"
	Remedy  string // why the value can't be loaded, and how to change that; "" if its type is unsupported
	Partial bool   // the key is loaded, but its members' TTLs are lost
	Keyless bool   // the data belongs to no key, such as a search index

	Flip Flip // corrects a damaged block, if a single bit explains its checksum
}

// Lose returns the Loss of data in a KindModule event.
func (e *Event) Lose(what string) *Loss { return &Loss{offset: e.Offset, What: what, Keyless: true} }

// Refusal returns the error that should abort the load, or nil if loading may continue. skip is the value of the
// skip-unknown-types setting.
func (l *Loss) Refusal(skip bool) error {
	if skip {
		return nil
	}
	err := fmt.Errorf("%s: %w; the setting skip-unknown-types yes leaves out such keys", l.What, ErrType)
	if l.Remedy != "" {
		err = fmt.Errorf("%s: %w; %s, or set skip-unknown-types yes to leave out such keys", l.What, ErrType, l.Remedy)
	} else if l.Partial || l.Keyless {
		err = fmt.Errorf("cannot keep %s; to load the file anyway, set skip-unknown-types yes", l.What)
	}
	return &Error{Offset: l.offset, Key: l.Key[:min(len(l.Key), keyShown)], Err: err}
}

// String returns the warning to log when loading continues.
func (l *Loss) String() string {
	if l.Keyless {
		return "left out " + l.What
	}
	if l.Partial {
		return fmt.Sprintf("key %.1000q in database %d loses %s, so they never expire", l.Key, l.DB, l.What)
	}
	text := fmt.Sprintf("key %.1000q in database %d is left out, because it is %s", l.Key, l.DB, l.What)
	if l.Remedy != "" {
		text += "; " + l.Remedy
	}
	return text
}

const typeArray = 28

// unsupportedType describes a type whose values the Reader cannot return.
type unsupportedType struct {
	name string
	skip func(*skipper) // nil if we don't know how to find the end of a value
}

// lacked returns the description of t if it is a known but unsupported type. Otherwise ok is false.
func (r *Reader) lacked(t Type) (_ unsupportedType, ok bool) {
	switch {
	case t == typeArray && r.knows(t):
		return unsupportedType{t.String(), (*skipper).array}, true
	case r.version != versionForks:
	case t == typeDragonflySet:
		return unsupportedType{"a set of Dragonfly whose members have TTLs", (*skipper).expiringSet}, true
	case t == typeDragonflyBloom:
		return unsupportedType{"a Bloom filter of Dragonfly", (*skipper).bloom}, true
	case typeDragonflyBloom < t && t <= typeDragonflyLast:
		return unsupportedType{"a filter or a sketch of Dragonfly", nil}, true
	case t == typeKeyDBCron:
		return unsupportedType{"a cron job of KeyDB", (*skipper).cron}, true
	}
	return unsupportedType{}, false
}

// lose skips an item's value and turns e into a KindLoss event. It returns an error if skipping is disabled or
// impossible.
func (r *Reader) lose(e *Event, t unsupportedType) error {
	if !r.losses || t.skip == nil {
		r.src.at = e.Offset
		return fmt.Errorf("%s: %w", t.name, ErrType)
	}
	r.keepKey()
	e.Kind, e.Loss = KindLoss, &Loss{offset: e.Offset, DB: e.DB, Key: string(r.key.other), What: t.name}
	s := skipper{r: r}
	t.skip(&s)
	return s.err
}

// skipper skips over a value, holding only one string in memory at a time. It stops reading after the first error.
type skipper struct {
	r   *Reader
	err error
}

func (s *skipper) length() (n uint64) {
	if s.err == nil {
		s.r.src.begin()
		n, s.err = s.r.src.length()
	}
	return n
}

func (s *skipper) text() {
	if s.err == nil {
		_, s.err = s.r.nextString()
	}
}

// number skips an 8-byte integer or double.
func (s *skipper) number() {
	if s.err == nil {
		_, s.err = s.r.src.fixed(8)
	}
}

// choice reads a length-encoded number that selects one of n encodings.
func (s *skipper) choice(n uint64) uint64 {
	form := s.length()
	if s.err == nil && form >= n {
		s.err = fmt.Errorf("%w value: a part has the unknown form %d", ErrPacked, form)
	}
	return form
}

func (s *skipper) repeat(n uint64, skip func()) {
	for ; n > 0 && s.err == nil; n-- {
		skip()
	}
}

func (s *skipper) array() {
	const integer, double, forms = 1, 2, 4 // element encodings; 0 and 3 are strings
	elements := s.length()
	if s.choice(2) == 1 {
		s.length() // the ARINSERT position
	}
	s.repeat(elements, func() {
		s.length() // the index
		if form := s.choice(forms); form == integer || form == double {
			s.number()
		} else {
			s.text()
		}
	})
}

func (s *skipper) expiringSet() {
	s.repeat(s.length(), func() { s.repeat(2, s.text) })
}

func (s *skipper) bloom() {
	s.choice(1)                        // reserved
	s.repeat(2, s.number)              // growth and error rate
	s.repeat(3, func() { s.length() }) // two sizes and the capacity
	s.repeat(s.length(), func() {
		s.length() // the number of hash functions
		s.text()
	})
}

func (s *skipper) cron() {
	s.text()                     // the script
	s.repeat(2, s.number)        // start and interval
	s.repeat(s.length(), s.text) // keys
	s.repeat(s.length(), s.text) // arguments
}

// unsupportedModule returns the unsupportedType for a module value whose ID has already been read.
func (r *Reader) unsupportedModule(name string) unsupportedType {
	if !r.losses {
		return unsupportedType{name: TypeModule.String()}
	}
	return unsupportedType{"a module value of the type " + name, func(s *skipper) {
		for form := s.length(); s.err == nil && form != uint64(moduleEnd); form = s.length() {
			_, s.err = r.moduleField(name, form)
		}
	}}
}
