package rdb

import "strconv"

// A file or payload gets the lowest version that holds its values, so that as many servers as possible load it.
const (
	Version         = 10 // that of Redis 7.0
	VersionExpiring = 12 // that of Redis 7.4, for TypeExpiringHash
	VersionExtended = 14 // that of Redis 8.8, for TypeStreamExtended

	// VersionValkey is that of Valkey 9, which gives its own meanings to the types from 22 on. It holds TypeExpiringHash, but not
	// TypeStreamExtended: see Encoder.Valkey.
	VersionValkey = 80
)

// MaxVersion is the highest version whose types the Reader knows, that of Redis 8.8. It also reads later versions, up to the first
// type or opcode that it does not know.
const MaxVersion = 14

const (
	magic         = "REDIS"
	magicBytes    = len(magic) + 4 // with the four digits of the version
	valkeyMagic   = "VALKEY"       // three digits follow
	sumVersion    = 5              // the first version with a checksum
	checksumBytes = 8
)

// OwnedBytes is the length from which a string gets its own buffer, which the caller may keep. It equals that of
// package resp, so that the cache stores loaded and received values in the same way.
const OwnedBytes = 24 << 10

// The first byte of each part of a file that is not an item. Source: redis src/rdb.h; opSlotInfo is from Valkey 8.
const (
	opSlotInfo     = 244 // slot, number of its items, number of those with a deadline: hints
	opFunction     = 245 // a string: the source of a library
	opFunctionOld  = 246 // used by release candidates of Redis 7.0
	opModuleAux    = 247 // data of a module
	opIdle         = 248 // seconds since the last use of the next item
	opFreq         = 249 // a byte: counter of the uses of the next item
	opAux          = 250 // two strings: name and value
	opResize       = 251 // number of items in the database, number of those with a deadline: hints
	opExpireMillis = 252 // 8 bytes: deadline of the next item, in milliseconds
	opExpire       = 253 // 4 bytes: deadline of the next item, in seconds
	opSelect       = 254 // number of the database of the next items
	opEnd          = 255
)

// The two upper bits of a length's first byte give its form. lengthCoded means that a number or a compressed string
// follows instead of a length.
const (
	length6     = 0 // the length is in the other 6 bits
	length14    = 1 // the length is in the other 6 bits and the next byte
	lengthWide  = 2 // the first byte is length32 or length64
	lengthCoded = 3
	length32    = 0x80 // 4 bytes follow, the most significant first
	length64    = 0x81 // 8 bytes follow, the most significant first
)

// The lower six bits of the first byte, if the upper two are lengthCoded.
const (
	codedInt8 = iota
	codedInt16
	codedInt32
	codedLZF
)

// Type is the type of an item and its encoding, as a number in the file.
type Type uint8

// The types that an Encoder writes. 11 and 16 are for small containers, whose order they keep.
const (
	TypeString       Type = 0
	TypeList         Type = 1
	TypeSet          Type = 2
	TypeHash         Type = 4
	TypeSortedSet    Type = 5
	TypeModule       Type = 7
	TypeSetIntset    Type = 11 // integers, ascending
	TypeHashListpack Type = 16 // fields in the order of their arrival
	TypeStream       Type = 19

	TypeExpiringHash   Type = 24 // fields may have deadlines
	TypeStreamExtended Type = 27 // with state of XNACK or XADD IDMP
)

// Shape is the kind of container that a type stands for.
type Shape uint8

const (
	NoContainer Shape = iota // a string or module value
	List
	Set
	Hash
	SortedSet
	Stream
	Map    // see TypeMap
	Pieces // see TypeModulePieces
)

// layout says how the elements of a container lie in a file.
type layout struct {
	shape Shape
	form  form // of the packed value or values, 0 if the elements are strings
	nodes bool // there are several packed values, and their number is before them
	least int  // if form is 0: the least bytes of an element
}

var layouts = [...]layout{
	1:  {shape: List, least: 1},
	2:  {shape: Set, least: 1},
	3:  {shape: SortedSet, least: 2},
	4:  {shape: Hash, least: 2},
	5:  {shape: SortedSet, least: 9},
	9:  {shape: Hash, form: zipmap},
	10: {shape: List, form: ziplist},
	11: {shape: Set, form: intset},
	12: {shape: SortedSet, form: ziplist},
	13: {shape: Hash, form: ziplist},
	14: {shape: List, form: ziplist, nodes: true},
	15: {shape: Stream, least: 2 * streamIDBytes},
	16: {shape: Hash, form: listpack},
	17: {shape: SortedSet, form: listpack},
	18: {shape: List, form: listpack, nodes: true},
	19: {shape: Stream, least: 2 * streamIDBytes},
	20: {shape: Set, form: listpack},
	21: {shape: Stream, least: 2 * streamIDBytes},
	22: {shape: Hash, least: 2 + 8},
	24: {shape: Hash, least: 1 + 2},
	25: {shape: Hash, form: listpack},
	26: {shape: Stream, least: 2 * streamIDBytes},
	27: {shape: Stream, least: 2 * streamIDBytes},

	TypeModulePieces: {shape: Pieces},
	TypeArrayPieces:  {shape: Pieces},
	TypeMap:          {shape: Map},
}

func (t Type) layout() layout {
	if int(t) < len(layouts) {
		return layouts[t]
	}
	return layout{}
}

// Shape returns the kind of container that the type stands for.
func (t Type) Shape() Shape { return t.layout().shape }

// Writable returns a type that an Encoder writes, and that has the elements of t in their order.
func (t Type) Writable() Type {
	switch shape := t.Shape(); {
	case shape == List:
		return TypeList
	case shape == SortedSet:
		return TypeSortedSet
	case shape == Set && t != TypeSetIntset:
		return TypeSet
	case shape == Hash && t.plain() == t && t.layout().form != 0:
		return TypeHashListpack
	case shape == Hash:
		return t.plain()
	}
	return t
}

// typeNames has the names of all types up to MaxVersion. Source: redis src/rdb.h.
var typeNames = [...]string{
	0:  "a string",
	1:  "a list",
	2:  "a set",
	3:  "a sorted set",
	4:  "a hash",
	5:  "a sorted set (binary scores)",
	6:  "a module value (version 1)",
	7:  "a module value",
	9:  "a hash (zipmap)",
	10: "a list (ziplist)",
	11: "a set (intset)",
	12: "a sorted set (ziplist)",
	13: "a hash (ziplist)",
	14: "a list (quicklist)",
	15: "a stream (version 1)",
	16: "a hash (listpack)",
	17: "a sorted set (listpack)",
	18: "a list (quicklist version 2)",
	19: "a stream (version 2)",
	20: "a set (listpack)",
	21: "a stream (version 3)",
	22: "a hash whose fields have deadlines (Valkey, or a release candidate of Redis 7.4)",
	23: "a hash whose fields have deadlines (listpack, release candidate of Redis 7.4)",
	24: "a hash whose fields have deadlines",
	25: "a hash whose fields have deadlines (listpack)",
	26: "a stream (version 4)",
	27: "a stream (version 5)",
	28: "an array",
}

// Recent reports whether the type came after those of Redis 7.2.
func (t Type) Recent() bool { return t > typeStream3 }

// known reports whether files up to MaxVersion may contain the type.
func (t Type) known() bool { return int(t) < len(typeNames) && typeNames[t] != "" }

func (t Type) String() string {
	if t.known() {
		return typeNames[t]
	}
	return "type " + strconv.Itoa(int(t))
}
