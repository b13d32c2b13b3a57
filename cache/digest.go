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

// objectTypes has the constants OBJ_LIST, ... of redis server.h. That of a string is 0.
var objectTypes = [...]uint32{rdb.List: 1, rdb.Set: 2, rdb.SortedSet: 3, rdb.Hash: 4, rdb.Stream: 6}

const objectModule = 5

// digest adds the value and the existence of a deadline.
func (it item) digest(d *digest, now Millis) {
	row := it.row()
	if it.kind() == kindModule {
		d.number(objectModule)
	} else {
		d.number(objectTypes[row.shape])
	}
	switch it.kind() {
	case kindModule:
		d.follow([]byte(it.typeNumber().name()))
		d.follow(it.d.st.value(it.s)[1:])
	case KindString:
		var tmp [32]byte
		d.follow(it.bytes(&tmp))
	case KindStream:
		it.digestStream(d)
	default:
		v := it.container()
		row.each(&v, 0, row.len(&v), func(e *rdb.Element) bool {
			if !lives(e.Deadline, now) {
				return true
			}
			var pair digest
			switch row.shape {
			case rdb.List:
				d.follow(e.Text)
			case rdb.Set:
				d.add(e.Text)
			case rdb.Hash:
				pair.follow(e.Text)
				pair.follow(e.Value)
				if e.Deadline != 0 {
					pair.add([]byte("!!hexpire!!"))
				}
				d.merge(pair)
			case rdb.SortedSet:
				pair.follow(e.Text)
				pair.follow(appendScore(nil, e.Score))
				d.merge(pair)
			}
			return true
		})
	}
	if it.s.meta&metaDeadline != 0 {
		d.add([]byte("!!expire!!"))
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
		for _, sh := range s.shards {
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
