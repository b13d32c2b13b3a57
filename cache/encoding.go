package cache

import "math/bits"

// Encodings has the sizes up to which OBJECT ENCODING returns the names of Redis's compact encodings. They have no other
// effect: how a container is stored depends on its content alone, because the nodes of a cluster may have different settings.
//
// As in Redis, a container that has once exceeded a size keeps the name of the other encoding.
type Encodings struct {
	HashFields, HashBytes            int // fields of a hash, and bytes of a field or value
	SetIntegers                      int // members of a set of integers
	SetMembers, SetBytes             int // members of another set, and bytes of a member
	SortedSetMembers, SortedSetBytes int // members of a sorted set, and bytes of a member
}

var defaultEncodings = Encodings{HashFields: 512, HashBytes: 64, SetIntegers: 512, SetMembers: 128, SetBytes: 64, SortedSetMembers: 128, SortedSetBytes: 64}

// SetEncodings sets the sizes. They affect containers that are written later.
func (s *Space) SetEncodings(e Encodings) {
	for _, st := range s.stores {
		st.encodings = e
	}
}

func (s *Space) encodings(k *Key) *Encodings { return &s.store(k).encodings }

// Sizes of Redis's compact encodings that have no setting here, in bytes.
const (
	embeddedItem = 41   // of key and value together: Redis embeds a string if both fit into a cache line
	packedList   = 8192 // of a listpack: the default of list-max-listpack-size
	packedFrame  = 7    // of a listpack without elements
)

// shownEncoding returns the reply of OBJECT ENCODING. A script can store it, so a call below level 4 gets the names of level 3.
func (it item) shownEncoding(c *Call) string {
	name := it.encoding()
	if !c.Below(4) {
		return it.refine(name, &it.d.st.encodings)
	}
	if name == "intset" && !it.hasIntegers() {
		return "hashtable"
	}
	return name
}

// refine returns the encoding of an item whose row has a name for it. Three names stand for several encodings, of which the content decides.
func (it item) refine(name string, limits *Encodings) string {
	switch {
	case name == "embstr" && len(it.key())+it.length() > embeddedItem:
		return "raw"
	case name == "quicklist" && it.fitsListpack():
		return "listpack"
	case name == "intset" && !it.hasIntegers():
		// Loading sees one member at a time, so it misses a set that is too large only because an earlier member is no integer.
		if v := it.container(); v.Len() > max(limits.SetMembers, defaultEncodings.SetMembers) {
			return "hashtable"
		}
		return "listpack"
	}
	return name
}

// hasIntegers reports whether a set is one of integers. A large one is judged by a sample.
func (it item) hasIntegers() bool {
	v := it.container()
	m := v.AsSet()
	if m.Len() <= mostAscending {
		return m.Ascending()
	}
	integers := true
	m.Each(0, mostAscending, func(member []byte) bool {
		_, integers = ParseInt(member)
		return integers
	})
	return integers
}

// fitsListpack reports whether Redis can keep a list in a single listpack.
func (it item) fitsListpack() bool {
	v, size := it.container(), packedFrame
	v.AsList().Each(0, v.Len(), false, func(e []byte) bool {
		size += packedBytes(e)
		return size <= packedList
	})
	return size <= packedList
}

// packedBytes returns the size of an element in a listpack: a head, the number or the text, and the size of both.
func packedBytes(e []byte) int {
	n, integer := ParseInt(e)
	width := bits.Len64(uint64(max(n, ^n))) + 1 // with the sign
	switch {
	case integer && n >= 0 && width <= 8:
		return 2
	case integer && width <= 13:
		return 3
	case integer && width <= 32:
		return 2 + (width+7)/8
	case integer:
		return 10
	case len(e) < 64:
		return 2 + len(e)
	case len(e) < 126:
		return 3 + len(e)
	case len(e) < 4096:
		return 4 + len(e)
	}
	return 7 + len(e)
}
