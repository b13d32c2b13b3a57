package cache

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

// homeSlot is the slot for all keys that don't match the spread-keys list. Its shard is the home shard.
const homeSlot = 0

// reservedPrefix is implicitly part of every list, so that the server can construct a key for any slot. See
// Layout.TagFor.
const reservedPrefix = "duva:slot:"

// Spread holds the list of prefixes from the spread-keys setting. Keys that match the list have their usual slots, and
// all other keys have slot 0. If a key has a hash tag, the prefixes are matched against the tag, so keys with the same
// tag stay together.
//
// A nil or zero Spread has no list, in which case all keys have their usual slots. A Spread is safe for concurrent use.
type Spread struct {
	list atomic.Pointer[spreadList]
}

// spreadList is a parsed spread-keys list. It is immutable.
type spreadList struct {
	text     string
	prefixes []string
}

// NewSpread returns a Spread with the given list. See Set.
func NewSpread(list string) *Spread {
	s := new(Spread)
	s.Set(list)
	return s
}

// Set installs a list such as "cache:*,page:*", or removes the list if given "". Slots are cached in a keyspace's
// tables and in every Key, so the list must not change while any keys exist.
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

// names reports whether the hashed part of key (its hash tag, if it has one) starts with one of the prefixes.
func (l *spreadList) names(key []byte) bool {
	hashed := hashedText(key)
	for _, prefix := range l.prefixes {
		if len(hashed) >= len(prefix) && string(hashed[:len(prefix)]) == prefix {
			return true
		}
	}
	return false
}

// Slot returns a key's slot in this layout. It equals the package-level Slot, unless there is a spread-keys list that
// the key doesn't match.
func (l *Layout) Slot(key []byte) int { return slotBy(l.Spread, key) }

// HasSpread reports whether the layout has a spread-keys list.
func (l *Layout) HasSpread() bool { return l.Spread.load() != nil }

// HasHome reports whether the layout has a spread-keys list that doesn't match every key.
func (l *Layout) HasHome() bool {
	list := l.Spread.load()
	return list != nil && !slices.Contains(list.prefixes, "")
}

// Spreads reports whether the layout has a spread-keys list that matches key.
func (l *Layout) Spreads(key []byte) bool {
	list := l.Spread.load()
	return list != nil && list.names(key)
}

// TagFor returns a hash tag, including its braces, that maps to slot. The first call takes a few milliseconds.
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

// findTags returns, for each slot, the lowest positive number that maps to that slot when its digits are appended to
// prefix.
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
