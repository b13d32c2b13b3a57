package cache

import (
	"encoding/binary"
	"encoding/hex"
)

// This file implements conditions on a key's string value: the SET and DELEX options, DELIFEQ and DIGEST.

const (
	errDigest        = "ERR must be exactly 16 hexadecimal characters"
	errCondition     = "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE"
	errConditionType = "ERR Key should be of string type if conditions are specified"
)

// comparison identifies a condition's option, such as IFEQ.
type comparison uint8

const (
	noComparison comparison = iota
	ifEqual
	ifOther
	ifEqualDigest
	ifOtherDigest
)

// comparisonNamed returns the comparison for an option, or noComparison.
func comparisonNamed(option []byte) comparison {
	switch {
	case Is(option, "ifeq"):
		return ifEqual
	case Is(option, "ifne"):
		return ifOther
	case Is(option, "ifdeq"):
		return ifEqualDigest
	case Is(option, "ifdne"):
		return ifOtherDigest
	}
	return noComparison
}

func isComparison(option []byte) bool { return comparisonNamed(option) != noComparison }

// condition compares a key's string value, or its digest, with an argument.
type condition struct {
	comparison comparison
	with       []byte
}

// holds reports whether the condition is true for an item, which is zero if the key does not exist. A missing key
// differs from every string. If the condition can't be evaluated, errReply is the error reply.
func (t condition) holds(s *Space, c *Call, it item) (holds bool, errReply string) {
	wantsEqual := t.comparison == ifEqual || t.comparison == ifEqualDigest
	switch {
	case !it.ok():
		return !wantsEqual, ""
	case it.kind() != KindString:
		return false, errWrongType
	case t.comparison == ifEqual || t.comparison == ifOther:
		var tmp [32]byte
		equal := it.length() == len(t.with) && string(it.bytes(&tmp)) == string(t.with)
		return equal == wantsEqual, ""
	case len(t.with) != digestDigits:
		return false, errDigest
	}
	digest := s.digestOf(c, it)
	return Is(t.with, string(digest[:])) == wantsEqual, ""
}

const digestDigits = 16

// digestOf returns a string's digest in hexadecimal.
func (s *Space) digestOf(c *Call, it item) (digits [digestDigits]byte) {
	var tmp [32]byte
	text := it.bytes(&tmp)
	s.examined(c, len(text)/bytesPerWork)
	hex.Encode(digits[:], binary.BigEndian.AppendUint64(tmp[:0], xxh3(text)))
	return digits
}

func runDigest(s *Space, c *Call) {
	it, ok := s.readString(c, &c.Keys[0])
	switch {
	case !ok:
	case it.ok():
		digits := s.digestOf(c, it)
		c.Reply.Bulk(digits[:])
	default:
		c.Reply.Null()
	}
}

func runDelEx(s *Space, c *Call) {
	if len(c.Args) == 2 {
		runDel(s, c)
		return
	}
	if len(c.Args) != 4 {
		AppendWrongArity(c.Reply, c.Cmd)
		return
	}
	t := condition{comparisonNamed(c.Args[2]), c.Args[3]}
	switch it, found := s.lookupRead(c, &c.Keys[0]); {
	case !found:
		c.Reply.Int(0)
	case it.kind() != KindString:
		c.Reply.Error(errConditionType)
	case t.comparison == noComparison:
		c.Reply.Error(errCondition)
	default:
		s.deleteIf(c, it, t)
	}
}

func runDelIfEq(s *Space, c *Call) {
	it, _ := s.find(c, &c.Keys[0])
	s.deleteIf(c, it, condition{ifEqual, c.Args[2]})
}

// deleteIf deletes the call's key if its item meets the condition, and appends the reply.
func (s *Space) deleteIf(c *Call, it item, t condition) {
	holds, errReply := t.holds(s, c, it)
	if errReply != "" {
		c.Reply.Error(errReply)
		return
	}
	if holds {
		s.drop(c, &c.Keys[0], it)
		s.event(c, &c.Keys[0], EventGeneric, "del")
	}
	c.Reply.Int(oneIf(holds))
}
