package cache

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

// homeSlot is the slot of all keys that a list does not name. Its shard is the home.
const homeSlot = 0

// reservedPrefix is part of each list, so that the server can make up a key for any slot: see Layout.TagFor.
const reservedPrefix = "duva:slot:"

// Spread holds the list of the setting spread-keys. Keys that the list names have their usual slots, and all others
// have slot 0. The prefixes apply to the hash tag of a key if it has one, so keys with the same tag stay together.
//
// A nil or zero Spread has no list, and then all keys have their usual slots. All goroutines may use a Spread.
type Spread struct {
	list atomic.Pointer[spreadList]
}

// spreadList never changes.
type spreadList struct {
	text     string
	prefixes []string
}

// NewSpread returns a Spread with a list: see Set.
func NewSpread(list string) *Spread {
	s := new(Spread)
	s.Set(list)
	return s
}

// Set puts a list such as "cache:*,page:*" in force, or none for "". The tables of a keyspace and each Key remember
// slots, so the list must not change while there are any keys.
func (s *Spread) Set(list string) {
	if list == "" {
		s.list.Store(nil)
		return
	}
	var prefixes []string
	for pattern := range strings.SplitSeq(list, ",") {
		prefixes = append(prefixes, strings.TrimSuffix(pattern, "*"))
	}
	s.list.Store(&spreadList{text: list, prefixes: append(prefixes, reservedPrefix)})
}

// String returns the list, or "" if there is none.
func (s *Spread) String() string {
	if list := s.load(); list != nil {
		return list.text
	}
	return ""
}

func (s *Spread) load() *spreadList {
	if s == nil {
		return nil
	}
	return s.list.Load()
}

// names reports whether the hashed text of a key begins with one of the prefixes.
func (l *spreadList) names(key []byte) bool {
	hashed := hashedText(key)
	for _, prefix := range l.prefixes {
		if len(hashed) >= len(prefix) && string(hashed[:len(prefix)]) == prefix {
			return true
		}
	}
	return false
}

// Slot returns the slot of a key in this layout. It is that of the function Slot, unless a list omits the key.
func (l *Layout) Slot(key []byte) int { return slotBy(l.Spread, key) }

// HasSpread reports whether the layout has a list.
func (l *Layout) HasSpread() bool { return l.Spread.load() != nil }

// HasHome reports whether the layout has a list that omits some keys.
func (l *Layout) HasHome() bool {
	list := l.Spread.load()
	return list != nil && !slices.Contains(list.prefixes, "")
}

// Spreads reports whether the layout has a list that names a key.
func (l *Layout) Spreads(key []byte) bool {
	list := l.Spread.load()
	return list != nil && list.names(key)
}

// TagFor returns a hash tag, with its braces, that has a slot. The first call takes some milliseconds.
func (l *Layout) TagFor(slot int) string {
	if l.HasHome() {
		return "{" + reservedPrefix + strconv.Itoa(int(reservedTags()[slot])) + "}"
	}
	return "{" + strconv.Itoa(int(plainTags()[slot])) + "}"
}

var (
	plainTags    = sync.OnceValue(func() *[slots]int32 { return findTags("") })
	reservedTags = sync.OnceValue(func() *[slots]int32 { return findTags(reservedPrefix) })
)

// findTags returns for each slot the lowest positive number whose digits have that slot if they follow a prefix.
func findTags(prefix string) *[slots]int32 {
	tags := new([slots]int32)
	text := []byte(prefix)
	for n, missing := int32(1), len(tags); missing > 0; n++ {
		text = strconv.AppendInt(text[:len(prefix)], int64(n), 10)
		if slot := Slot(text); tags[slot] == 0 {
			tags[slot] = n
			missing--
		}
	}
	return tags
}
