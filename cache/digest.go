package cache

import (
	"crypto/sha1"
	"encoding/binary"
	"encoding/hex"
	"math"
	"strconv"

	"duva/persist/rdb"
)

// digest identifies a value as DEBUG DIGEST of Redis does (debug.c), so that the content of two servers can be compared.
type digest [sha1.Size]byte

// add combines the digest with bytes in any order: XOR.
func (d *digest) add(b []byte) {
	for i, x := range sha1.Sum(b) {
		d[i] ^= x
	}
}

// follow combines the digest with bytes that have a place in an order.
func (d *digest) follow(b []byte) {
	d.add(b)
	*d = sha1.Sum(d[:])
}

// merge combines the digest with that of an element or item, in any order.
func (d *digest) merge(o digest) { d.add(o[:]) }

func (d *digest) number(n uint32) {
	var b [4]byte
	binary.BigEndian.PutUint32(b[:], n)
	d.follow(b[:])
}

func (d *digest) String() string { return hex.EncodeToString(d[:]) }

func (d *digest) listElement(e *rdb.Element) { d.follow(e.Text) }
func (d *digest) member(e *rdb.Element)      { d.add(e.Text) }

func (d *digest) field(e *rdb.Element) {
	var pair digest
	pair.follow(e.Text)
	pair.follow(e.Value)
	if e.Deadline != 0 {
		pair.add([]byte("!!hexpire!!"))
	}
	d.merge(pair)
}

func (d *digest) scoredMember(e *rdb.Element) {
	d.field(&rdb.Element{Text: e.Text, Value: appendScore(nil, e.Score)})
}

// digest adds the value and the existence of a deadline.
func (it item) digest(d *digest, now Millis) {
	it.digestValue(d, now)
	if it.s.meta&metaDeadline != 0 {
		d.add([]byte("!!expire!!"))
	}
}

func (it item) digestValue(d *digest, now Millis) {
	row := it.row()
	switch d.number(row.object); {
	case it.kind() == KindString:
		var tmp [32]byte
		d.follow(it.bytes(&tmp))
	case it.kind() == kindModule:
		d.follow([]byte(it.typeNumber().name()))
		d.follow(it.d.st.value(it.s)[1:])
	case row.texts != nil:
		v := it.container()
		row.texts(&v, d.follow)
	default:
		v := it.container()
		row.each(&v, 0, row.len(&v), func(e *rdb.Element) bool {
			if lives(e.Deadline, now) {
				row.digest(d, e)
			}
			return true
		})
	}
}

// appendScore appends a score in the format %.17g of C.
func appendScore(dst []byte, score float64) []byte {
	switch {
	case math.IsInf(score, 1):
		return append(dst, "inf"...)
	case math.IsInf(score, -1):
		return append(dst, "-inf"...)
	}
	return strconv.AppendFloat(dst, score, 'g', 17, 64)
}

// Digest replies to DEBUG DIGEST: one digest of all keys in all databases. The caller holds the tokens of all owners.
func (s *Space) Digest(c *Call) {
	var all digest
	for db := range s.layout.Databases {
		if s.count(db) == 0 {
			continue
		}
		all.number(uint32(db))
		for sh := range s.eachHome {
			d := sh.dict(db)
			if d == nil {
				continue
			}
			for pn := range d.eachPage {
				d.visitPage(pn, c.Now, func(key []byte, it item) {
					var one digest
					one.follow(key)
					it.digest(&one, c.Now)
					all.merge(one)
				})
			}
		}
	}
	c.Reply.Simple(all.String())
}

// DigestValues replies to DEBUG DIGEST-VALUE key [key ...]: a digest for each value, all zeros for a missing one.
func (s *Space) DigestValues(c *Call) {
	c.Reply.Array(len(c.Keys))
	for i := range c.Keys {
		var d digest
		if it, found := s.peek(c, &c.Keys[i]); found {
			it.digest(&d, c.Now)
		}
		c.Reply.Simple(d.String())
	}
}
