package cache

import (
	"bytes"
	"encoding/json"
	"slices"

	"duva/persist/rdb"
)

// OriginForm says which kinds of value a key's origin can store. The zero value allows all kinds. These bits are stored
// in logs.
type OriginForm uint8

// The bits of an OriginForm.
const (
	HoldsStrings OriginForm = 1 << iota
	HoldsObjects            // strings that are JSON objects
	HoldsHashes             // hashes without field TTLs

	// HoldsDeadlines means that EXPIRE and related commands apply to the origin too. See Call.Retimes.
	HoldsDeadlines
)

// OriginForms reports the OriginForm for each key. It is a part of Origins, and a Recorder may implement it.
type OriginForms interface{ Form(key []byte) OriginForm }

// originFormLevel is the first feature level at which a Recorder's OriginForms are enforced.
const originFormLevel = 5

// Refusal returns the error reply if the call would give its i-th key a value that f does not allow, and "" otherwise.
// If s is nil, calls whose result depends on current values are allowed. Whether a hash command such as HEXPIRE may set
// field TTLs is decided by Origins.Lasting instead.
func (f OriginForm) Refusal(s *Space, c *Call, i int) string {
	if f == 0 || !c.InZero(i) || !c.Alters(i) || f.allows(s, c, i) {
		return ""
	}
	values := "strings, and hashes whose fields have no TTL"
	switch f &^ HoldsDeadlines {
	case HoldsStrings:
		values = "strings"
	case HoldsObjects:
		values = "strings with JSON objects; with the option as hash it stores hashes"
	case HoldsHashes:
		values = "hashes whose fields have no TTL"
	}
	return "ORIGIN refused: the origin of the key stores only " + values
}

func (f OriginForm) allows(s *Space, c *Call, i int) bool {
	switch group := c.Cmd.Group; {
	case c.Cmd.Has(Transfers):
		return s == nil || i < len(c.Keys)-1 || c.Target() != 0 || f.holdsSource(s, c)
	case c.Cmd.Has(TakesPayload):
		return f.holdsPayload(c.Args[3])
	case c.Cmd.hasPrivate(sorts) && i == 0, c.Cmd.Flags&DenyOOM == 0 && c.Cmd.Name != "smove": // creates no value
		return true
	case group == "hash":
		return f&HoldsHashes != 0
	case group == "string", group == "bitmap", group == "hyperloglog":
		return f&HoldsStrings != 0 || f&HoldsObjects != 0 && leavesObject(s, c, i)
	}
	return false
}

// holdsSource reports whether the call's first key is missing or has a value that f allows.
func (f OriginForm) holdsSource(s *Space, c *Call) bool {
	it, ok := s.find(c, &c.Keys[0])
	switch {
	case !ok:
		return true
	case it.kind() == KindString:
		var digits [32]byte
		return f.holdsText(it.bytes(&digits))
	case it.kind().named() != KindHash || f&HoldsHashes == 0:
		return false
	}
	v, lasting := it.container(), true
	it.row().each(&v, 0, it.row().len(&v), func(e *rdb.Element) bool {
		lasting = e.Deadline == 0 || !lives(e.Deadline, c.Now)
		return lasting
	})
	return lasting
}

// holdsPayload reports whether f allows the value in a DUMP payload. A corrupt string payload is allowed, so that
// RESTORE can reject it with its own error.
func (f OriginForm) holdsPayload(payload []byte) bool {
	if len(payload) == 0 || rdb.Type(payload[0]) == rdb.TypeString {
		text, ok := ParseString(payload)
		return !ok || f.holdsText(text)
	}
	return f&HoldsHashes != 0 && rdb.PayloadType(payload).Shape() == rdb.Hash && !rdb.HasFieldDeadlines(payload)
}

func (f OriginForm) holdsText(text []byte) bool {
	return f&HoldsStrings != 0 || f&HoldsObjects != 0 && isObject(text)
}

func isObject(text []byte) bool { return json.Valid(text) && bytes.TrimSpace(text)[0] == '{' }

// leavesObject reports whether a string command leaves a JSON object in its i-th key.
func leavesObject(s *Space, c *Call, i int) bool {
	switch {
	case c.Cmd.hasPrivate(setsStrings):
		at := c.Cmd.KeyAt(c.Args, i) + 1
		return at >= len(c.Args) || isObject(c.Args[at])
	case c.Cmd.Has(TakesSeconds | TakesMillis):
		return isObject(c.Args[3])
	case c.Cmd.hasPrivate(patchesString):
		return s == nil || patchesObject(s, c)
	}
	return false
}

// patchesObject implements leavesObject for APPEND and SETRANGE.
func patchesObject(s *Space, c *Call) bool {
	old, patch := s.copyOf(&c.Keys[0], c.Now, new(rdb.Encoder)).Text, c.Args[len(c.Args)-1]
	at := int64(len(old))
	if c.Cmd.Reach != 0 {
		at = c.Reach()
	}
	if at < 0 || at > int64(len(old)) {
		return false
	}
	return isObject(slices.Concat(old[:at], patch, old[min(len(old), int(at)+len(patch)):]))
}
