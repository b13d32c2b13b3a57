package stream

import (
	"encoding/binary"
	"math"
)

// ID is the id of an entry: a time in milliseconds, and a number for entries of the same time.
type ID struct{ Ms, Seq uint64 }

// MaxID is the greatest id.
var MaxID = ID{math.MaxUint64, math.MaxUint64}

// Less reports whether an id comes before another one.
func (id ID) Less(other ID) bool {
	return id.Ms < other.Ms || id.Ms == other.Ms && id.Seq < other.Seq
}

// Next returns the id after this one. ok is false if there is none.
func (id ID) Next() (next ID, ok bool) {
	switch {
	case id == MaxID:
		return ID{}, false
	case id.Seq == math.MaxUint64:
		return ID{id.Ms + 1, 0}, true
	}
	return ID{id.Ms, id.Seq + 1}, true
}

// Before returns the id before this one. ok is false if there is none.
func (id ID) Before() (before ID, ok bool) {
	switch {
	case id == ID{}:
		return MaxID, false
	case id.Seq == 0:
		return ID{id.Ms - 1, math.MaxUint64}, true
	}
	return ID{id.Ms, id.Seq - 1}, true
}

// near reports whether the id is nearer to a lower one than to a greater one.
func (id ID) near(low, high ID) bool {
	if low.Ms == high.Ms {
		return id.Seq-low.Seq < high.Seq-id.Seq
	}
	return id.Ms-low.Ms < high.Ms-id.Ms
}

// key is a key of the map: a number and a name.
//
//	node, start   0 | milliseconds 56, sequence number 6
//	head, others  1 | kind 3 | the rest depends on the kind
//	group         2 | group 4 | consumer 8 | milliseconds 42, sequence number 8
//	name          3 | group 14 | first 6 bytes of the name                           group 0: the name of a group
//
// A number that is too large for its bits is replaced by the greatest one that fits. The name of the key then has all of it, so
// the order is still that of the full numbers. This happens to no id from a clock.
type key struct {
	k    uint64
	size int
	buf  [nameRoom]byte
	long []byte // instead of buf
}

const (
	nameRoom = 24

	sectionAt            = 62
	idBits, seqBits      = 62, 6
	ownedBits, ownedSeq  = 50, 8
	consumerBits         = 8
	groupBits            = 4
	mostGroup            = 1<<groupBits - 1
	mostConsumer         = 1<<consumerBits - 1
	nameGroupAt          = 48
	mostNameGroup        = 1<<14 - 1
	sectionNode, section = 0, 1 // of the head
	sectionGroup         = 2
	sectionName          = 3
)

// The kinds of keys in the section of the head. Those up to kindCounters are elements of a dump. The others are indexes, which follow from the rest.
const (
	kindHead         uint64 = section<<sectionAt | iota<<kindAt
	kindWindow              // has the value of an Idempotence
	kindProducer            // with the number of a producer: has its name; with a slot, too: has the id and the name of a message
	kindCounters            // has no value: it gives the last element of a dump a rank
	kindProducerName        // with the name of a producer: has the value of a producer
	kindMessageName         // with the number of a producer and the name of a message: has the id of the entry
	kindAge                 // with the time of a producer's first message, and its name
	kindDelivery            // with the number of a group, the time of a delivery, and the id of the entry

	kindAt   = 59
	kindMask = 1<<kindAt - 1
)

func (k *key) name() []byte {
	if k.long != nil {
		return k.long
	}
	return k.buf[:k.size]
}

func (k *key) add(n uint64) {
	binary.BigEndian.PutUint64(k.buf[k.size:], n)
	k.size += 8
}

// id adds an id in the lower bits, of which the last few are for the sequence number.
func (k *key) id(id ID, bits, seq int) {
	most := uint64(1)<<seq - 1
	switch {
	case id.Ms >= 1<<(bits-seq)-1:
		k.k |= 1<<bits - 1
		k.add(id.Ms)
		k.add(id.Seq)
	case id.Seq >= most:
		k.k |= id.Ms<<seq | most
		k.add(id.Seq)
	default:
		k.k |= id.Ms<<seq | id.Seq
	}
}

// idOf returns the id in the lower bits and the name of a key.
func idOf(k uint64, name []byte, bits, seq int) ID {
	k &= 1<<bits - 1
	switch {
	case len(name) == 16:
		return ID{binary.BigEndian.Uint64(name), binary.BigEndian.Uint64(name[8:])}
	case len(name) == 8:
		return ID{k >> seq, binary.BigEndian.Uint64(name)}
	}
	return ID{k >> seq, k & (1<<seq - 1)}
}

// nodeKey returns the key of a node. The start has the id 0-0, which no node has.
func nodeKey(id ID) (k key) {
	k.id(id, idBits, seqBits)
	return k
}

var headKey = key{k: kindHead}

// ownedKey returns the key of something in a group. Consumer 0 stands for the group itself. The id 0-0, which no entry has, gives the key
// of the group or consumer, and others those of its entries.
func ownedKey(group, consumer uint32, id ID) (k key) {
	k.k = sectionGroup<<sectionAt | uint64(min(group, mostGroup))<<(ownedBits+consumerBits)
	if group < mostGroup && consumer < mostConsumer {
		k.k |= uint64(consumer) << ownedBits
		k.id(id, ownedBits, ownedSeq)
		return k
	}
	k.add(uint64(group)<<32 | uint64(consumer))
	k.add(id.Ms)
	k.add(id.Seq)
	if group < mostGroup {
		k.k |= mostConsumer<<ownedBits | uint64(consumer)
	} else {
		const numberBits = ownedBits + consumerBits - 32
		k.k |= uint64(group)<<numberBits | uint64(min(consumer, 1<<numberBits-1))
	}
	return k
}

// owner returns the parts of a key from ownedKey.
func owner(k uint64, name []byte) (group, consumer uint32, id ID) {
	if len(name) == nameRoom {
		both := binary.BigEndian.Uint64(name)
		return uint32(both >> 32), uint32(both), idOf(0, name[8:], ownedBits, ownedSeq)
	}
	return uint32(k >> (ownedBits + consumerBits) & mostGroup), uint32(k >> ownedBits & mostConsumer), idOf(k, name, ownedBits, ownedSeq)
}

const nameHead = 4 // the number of the group, before the name of a consumer

// nameKey returns the key under which the number of a consumer is, or with group 0 that of a group.
func nameKey(group uint32, name []byte) (k key) {
	var first [8]byte
	if group < mostNameGroup {
		copy(first[2:], name)
	}
	k.k = sectionName<<sectionAt | uint64(min(group, mostNameGroup))<<nameGroupAt | binary.BigEndian.Uint64(first[:])
	if group == 0 {
		k.long = name
		return k
	}
	if binary.BigEndian.PutUint32(k.buf[:], group); len(name) > nameRoom-nameHead {
		k.long = append(binary.BigEndian.AppendUint32(make([]byte, 0, nameHead+len(name)), group), name...)
		return k
	}
	k.size = nameHead + copy(k.buf[nameHead:], name)
	return k
}
