package cache

import (
	"errors"
	"fmt"

	"duva/cache/module"
	"duva/cache/types"
	"duva/persist/rdb"
)

// The values of every module.MapType have kindMap. This file has the parts of the keyspace that depend on their type.

// mapsLevel is the feature level that added kindMap and the exact encodings.
const mapsLevel = 13

// mapTypes holds the types by their module.MapNumber. Unused numbers are nil.
var mapTypes []*module.MapType

// registerMap adds one of dataTypes to mapTypes.
func registerMap(t *module.MapType) {
	for len(mapTypes) <= int(t.Number) {
		mapTypes = append(mapTypes, nil)
	}
	mapTypes[t.Number] = t
}

// mapTypeOf returns the type that a map's head names. It returns nil if this release doesn't know the type or its
// layout, or if the map is still being loaded and has no head yet.
func mapTypeOf(m *types.Map) *module.MapType {
	if m.Len() == 0 || m.LastKey() != module.HeadKey {
		return nil
	}
	tag, _ := m.Last()
	if len(tag) != 2 || int(tag[0]) >= len(mapTypes) {
		return nil
	}
	if t := mapTypes[tag[0]]; t != nil && t.Layout == tag[1] {
		return t
	}
	return nil
}

// mapType returns the type of a value that has kindMap, and nil for any other value.
func (it item) mapType() *module.MapType {
	if it.kind() != kindMap {
		return nil
	}
	v := it.container()
	return mapTypeOf(v.AsMap())
}

// mapEncoding returns the reply of OBJECT ENCODING for a value that has kindMap.
func (it item) mapEncoding() string {
	if t := it.mapType(); t != nil && t.Number == module.ArrayNumber {
		return "sliced-array"
	}
	return it.row().small
}

// eachOfMap implements kindRow.each.
func eachOfMap(v *types.Container, rank, n int, visit func(*rdb.Element) bool) {
	var e rdb.Element
	v.AsMap().Each(rank, n, false, func(k uint64, name, value []byte) bool {
		e.Text, e.Value = rdb.AppendMapText(e.Text[:0], k, name), value
		return visit(&e)
	})
}

// addToMap implements kindRow.add.
func addToMap(v *types.Container, _ rdb.Type, e *rdb.Element) bool {
	k, name := e.MapKey()
	return v.AsMap().Set(k, name, e.Value)
}

// textsOfMap implements kindRow.texts.
func textsOfMap(v *types.Container, visit func([]byte)) {
	eachOfMap(v, 0, v.Len(), func(e *rdb.Element) bool {
		visit(e.Text)
		visit(e.Value)
		return true
	})
}

var errMapType = errors.New("a value has an unknown type or layout; a later release of Duva may have written it")

// checkMap validates a map whose last entry has been loaded.
func checkMap(m *types.Map, worked module.Pause) error {
	t := mapTypeOf(m)
	if t == nil {
		return errMapType
	}
	if err := t.Check(m, worked); err != nil {
		return fmt.Errorf("a value of the type %s: %w", t.Name, err)
	}
	return nil
}

// MapLoader returns the loader for a type whose values are maps, or nil for any other name. It can be used as
// rdb.Options.Maps.
func MapLoader(name string) rdb.MapLoader {
	if t := typesByName[name]; t != nil && t.maps != nil {
		return t.maps.Convert
	}
	return nil
}

// holdsMap reports whether a DUMP payload holds a value that has kindMap, in any form.
func holdsMap(payload []byte) bool {
	return len(payload) > 0 && rdb.Type(payload[0]) == rdb.TypeMap || MapLoader(rdb.PayloadTypeName(payload)) != nil
}

// holdsExact reports whether a DUMP payload has an exact encoding, which only Duva can read.
func holdsExact(payload []byte) bool {
	if _, version, ok := rdb.PayloadModule(payload); ok {
		return version == module.ExactVersion
	}
	return len(payload) > 0 && rdb.Type(payload[0]) == rdb.TypeMap
}

// asCopy returns a value of kindMap without the parts that COPY omits. It is valid until the next begin.
func (m *containers) asCopy(copied value) value {
	v := m.begin(copied.b)
	if t := mapTypeOf(v.AsMap()); t.Copied != nil {
		t.Copied(v.AsMap())
	}
	copied.b = m.end(&v)
	return copied
}

// derive gives a large value of kindMap its derived state, so that the background work starts before the first command
// needs it.
func (it item) derive() {
	if v := it.container(); v.Large() && !v.AsMap().HasDerived() {
		if t := mapTypeOf(v.AsMap()); t != nil && t.NewDerived != nil {
			v.AsMap().SetDerived(t.NewDerived())
		}
	}
}

// AdvanceDerived does a slice of background work for the derived state of values, such as the index of a vector set.
// It reports whether there may be more.
func (s *Space) AdvanceDerived() (more bool) {
	for _, st := range s.stores {
		more = st.containers.AdvanceDerived() || more
	}
	return more
}
