package cache

import (
	"duva/cache/stream/streamcmd"
	"duva/cache/types"
	"duva/persist/rdb"
)

// Kind is the type of a value. Its number is kept with the item in memory and is part of no file.
type Kind uint8

// A string is a string of bytes. A number is a string, too. The value of a module is stored like a string. All other values are
// containers: they have elements.
const (
	KindString Kind = iota
	KindList
	KindHash
	KindSet
	KindSortedSet
	KindStream

	kindExpiringHash // a hash whose fields may have deadlines; outside this package it is a KindHash
	kindModule       // see moduleTypes; with it, all numbers that fit into metaKind are taken

	// kindMap is for the values of mapTypes. Only strings use metaInt, so here it is a fourth bit of the number. Code that
	// looks only at metaKind sees a stream, which is also a map, and is evicted and freed in the same way.
	kindMap = KindStream | metaInt
)

// kinds has one row for each type of value. All code that works on values of any type (TYPE, COPY, DUMP, cuts, ...)
// uses the row, so a new type needs a structure, its own commands and a row here. See "New types of values" in doc.go.
var kinds = [...]kindRow{
	KindString: {name: "string", events: EventString, small: "embstr", large: "raw"},
	KindList: {name: "list", events: EventList, small: "quicklist", object: 1, shape: rdb.List,
		open: func(*types.Container) {}, form: listForm, each: eachOfList, add: addToList, digest: (*digest).listElement},
	KindHash: {name: "hash", events: EventHash, small: "listpack", large: "hashtable", object: 4, shape: rdb.Hash,
		open: func(v *types.Container) { v.AsHash() }, form: hashForm, each: eachOfHash, add: addToHash, grown: loadedHashGrown, digest: (*digest).field},
	KindSet: {name: "set", events: EventSet, small: "intset", large: "hashtable", object: 2, shape: rdb.Set,
		open: func(v *types.Container) { v.AsSet() }, form: setForm, each: eachOfSet, add: addToSet, grown: loadedSetGrown, digest: (*digest).member},
	KindSortedSet: {name: "zset", events: EventSortedSet, small: "listpack", large: "skiplist", object: 3, shape: rdb.SortedSet,
		open: func(v *types.Container) { v.AsSortedSet() }, form: sortedSetForm, each: eachOfSortedSet, add: addToSortedSet,
		grown: loadedSortedSetGrown, digest: (*digest).scoredMember},
	KindStream: {name: "stream", events: EventStream, small: "stream", object: 6, shape: rdb.Stream, heavy: 16,
		open: func(v *types.Container) { v.AsMap() }, form: streamcmd.Form, size: streamcmd.Size, each: streamcmd.Each, add: streamcmd.Load,
		grown: loadedStreamGrown, texts: streamcmd.Texts, extent: streamcmd.Extent},
	kindExpiringHash: {name: "hash", events: EventHash, small: "listpackex", large: "hashtable", object: 4, shape: rdb.Hash,
		open: func(v *types.Container) { v.AsExpiringHash() }, form: expiringHashForm, size: sizeOfExpiringHash, each: eachOfExpiringHash,
		add: addToExpiringHash, grown: loadedExpiringHashGrown, digest: (*digest).field},
	kindModule: {events: EventModule, small: "raw", object: 5},
	kindMap: {small: "raw", object: 5, shape: rdb.Map, heavy: 64,
		open: func(v *types.Container) { v.AsMap() }, form: func(*types.Container) rdb.Type { return rdb.TypeMap },
		each: eachOfMap, add: addToMap, texts: textsOfMap},
}

type kindRow struct {
	name         string     // for TYPE and SCAN TYPE
	small, large string     // for OBJECT ENCODING; large is "" if there is only one name
	events       EventClass // of the commands that change such a value
	object       uint32     // for DEBUG DIGEST: the constant OBJ_LIST, ... of redis server.h

	// The rest is for containers only. Elements have the form in which dumps contain them.
	shape rdb.Shape                       // of the types in dumps that become this type
	form  func(*types.Container) rdb.Type // the type in a dump; it implies the order of the elements

	// open gives a container the order and the layout of its kind.
	open func(v *types.Container)

	// size returns the number of elements that each visits; nil: all of the container.
	size func(v *types.Container) int

	// heavy is the number of elements of other types that take as long as one of these; 0: one.
	heavy int

	// each calls visit for n elements, from the one with a rank on, until visit returns false.
	each func(v *types.Container, rank, n int, visit func(*rdb.Element) bool)

	// add adds an element of a dump or snapshot, where the container has a type of this shape. They come in the order of
	// each. add returns false if the element cannot be there, because it is there already or has an invalid score.
	add func(v *types.Container, t rdb.Type, e *rdb.Element) bool

	// grown reports whether a container with this element and this number of elements has OBJECT ENCODING return the name
	// for a large one. nil: there is only one name.
	grown func(limits *Encodings, t rdb.Type, size int, e *rdb.Element) bool

	// digest adds an element to a digest. If clients do not see the elements of a dump, it is nil. Then texts visits the content for a digest,
	// and extent measures it for the budget of a script.
	digest func(d *digest, e *rdb.Element)
	texts  func(v *types.Container, visit func([]byte))
	extent func(v *types.Container) (elements, bytes int)
}

// kind includes metaInt only if the next lower bit is set, which is true for kindMap but not for a string.
func (it item) kind() Kind { return Kind(it.s.meta & (metaKind | it.s.meta<<1&metaInt)) }

// named returns the kind that clients know by the same name.
func (k Kind) named() Kind {
	if k == kindExpiringHash {
		return KindHash
	}
	return k
}

// hasElements reports whether values of the kind are containers.
func (k Kind) hasElements() bool { return k != KindString && k != kindModule }

func (it item) hasElements() bool { return it.kind().hasElements() }

// typeNumber is the number of a type as clients know it: a Kind, or for the types of modules one of the numbers from kindModule on.
// Those of mapTypes come last.
type typeNumber int

func (it item) typeNumber() typeNumber {
	if it.kind() == kindModule {
		return typeNumber(kindModule) + typeNumber(it.moduleNumber())
	}
	if it.kind() != kindMap {
		return typeNumber(it.kind().named())
	}
	if t := it.mapType(); t != nil {
		return firstMapType() + typeNumber(t.Number)
	}
	return firstMapType() // it is being loaded
}

func firstMapType() typeNumber { return typeNumber(int(kindModule) + len(moduleTypes)) }

// typeCount returns the first number that no type has.
func typeCount() typeNumber { return firstMapType() + typeNumber(max(len(mapTypes), 1)) }

// name returns the name for TYPE and SCAN TYPE.
func (t typeNumber) name() string {
	if n := int(t - firstMapType()); n >= 0 && n < len(mapTypes) && mapTypes[n] != nil {
		return mapTypes[n].Name
	} else if n >= 0 {
		return ""
	}
	if t >= typeNumber(kindModule) {
		return moduleTypes[t-typeNumber(kindModule)].Name
	}
	return kinds[t].name
}

// row returns the row of the item's type.
func (it item) row() *kindRow { return &kinds[it.kind()] }

// len returns the number of elements in a dump.
func (r *kindRow) len(v *types.Container) int {
	if r.size != nil {
		return r.size(v)
	}
	return v.Len()
}

// typeNamed returns the number of the type with this name, noKind if there is none.
func typeNamed(name []byte) typeNumber {
	for t := range typeCount() {
		if Is(name, t.name()) {
			return t
		}
	}
	return noKind
}

// Loads reports whether Space.Load accepts values that have a type in a dump. For those of modules see LoadsModule.
func Loads(t rdb.Type) bool {
	_, ok := kindOf(t)
	return ok
}

// kindOf returns the type of a value that has a type in a dump, and reports whether there is one.
func kindOf(t rdb.Type) (Kind, bool) {
	if t == rdb.TypeExpiringHash {
		return kindExpiringHash, true
	}
	for kind := range kinds {
		if kinds[kind].shape == t.Shape() {
			return Kind(kind), t == rdb.TypeString || kinds[kind].shape != rdb.NoContainer
		}
	}
	return 0, false
}
