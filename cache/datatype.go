package cache

import (
	"cmp"
	"slices"

	"duva/cache/module"
	"duva/cache/typeconfig"
	"duva/persist/rdb"
)

// dataType describes a type of value that is not one of Redis's classic ones. Once it is in dataTypes, the server has
// its commands and its ACL category, lists its module, loads it from RDB files, and refuses it in a cluster whose
// feature level is too low.
type dataType struct {
	// A type has one of two implementations. Snapshots contain its number, so that never changes.
	bytes  *module.Type    // a value is a byte string ...
	number int             // ... that starts with this number
	maps   *module.MapType // a value is a map, which can grow without limit

	noun  string // for messages: "a Bloom filter"
	level int    // the feature level that added the type

	group    string // of its commands in COMMAND DOCS and the manual
	category string // ACL category; "" if Redis has none

	module        string // name in MODULE LIST; "" if the type is part of Redis itself
	moduleVersion int    // 0 if it follows the version of Redis

	// commands need not state their group, their category, their level or the flag Module.
	commands []Command
}

// name returns the type's name in TYPE replies and RDB files.
func (t *dataType) name() string {
	if t.maps != nil {
		return t.maps.Name
	}
	return t.bytes.Name
}

// These indexes of dataTypes are built by init. An initializer would depend on itself, because the commands use them.
var (
	moduleTypes []*module.Type // by number, which is the first byte of a value that has kindModule
	typesByName = map[string]*dataType{}
)

func init() {
	for _, t := range dataTypes {
		typesByName[t.name()] = t
		if t.bytes == nil {
			registerMap(t.maps)
			continue
		}
		for len(moduleTypes) <= t.number {
			moduleTypes = append(moduleTypes, new(module.Type)) // no value has an unused number
		}
		moduleTypes[t.number] = checkedType(t.bytes)
	}
}

// checkedType panics if a type's name can't be encoded in an RDB file, so that the program fails at startup rather than
// at its first snapshot.
func checkedType(t *module.Type) *module.Type {
	new(rdb.Encoder).AppendModulePayload(nil, &rdb.Module{Name: t.Name, Version: t.Version})
	return t
}

// moduleCommands holds the commands of all dataTypes.
var moduleCommands = func() (all []Command) {
	for _, t := range dataTypes {
		for _, row := range t.commands {
			all = append(all, t.complete(row))
		}
	}
	return all
}()

// complete returns a row with the fields that follow from its type.
func (t *dataType) complete(row Command) Command {
	row.dataType, row.Group, row.Level = t, t.group, max(row.Level, t.level)
	if t.module != "" && row.Sub == nil {
		row.Flags |= Module
	}
	row.Sub = slices.Clone(row.Sub)
	for i, sub := range row.Sub {
		row.Sub[i] = new(t.complete(*sub))
	}
	return row
}

// TypeNoun returns a name such as "a Bloom filter" for the values that the command works on. It returns "" unless the
// command belongs to a type beyond Redis's classic ones.
func (c *Command) TypeNoun() string {
	if c.dataType == nil {
		return ""
	}
	return c.dataType.noun
}

// DataType is what other packages need to know about a type beyond Redis's classic ones.
type DataType struct {
	Name  string // in TYPE replies and RDB files
	Noun  string // for messages: "a Bloom filter"
	Level int    // the feature level that a cluster needs to store it
}

// DataTypeNamed returns the type with the given name in TYPE replies, and reports whether there is one.
func DataTypeNamed(name string) (DataType, bool) {
	t := typesByName[name]
	if t == nil {
		return DataType{}, false
	}
	return DataType{Name: name, Noun: t.noun, Level: t.level}, true
}

// MapTypeName returns the name of a map's type, given its last element in a dump. It returns "" if that is unknown.
func MapTypeName(last *rdb.Element) string {
	_, tag := last.MapKey()
	for _, t := range mapTypes {
		if t != nil && len(tag) > 0 && tag[0] == byte(t.Number) {
			return t.Name
		}
	}
	return ""
}

// typeOfPayload returns the type of the value in a DUMP payload, or nil if it is not one of dataTypes.
func typeOfPayload(payload []byte) *dataType { return typesByName[rdb.PayloadTypeName(payload)] }

// payloadTooNew returns an error if the value in a DUMP payload has a type that is newer than the call's log entry. It
// is the error of the releases that lack the type, because a script can store it.
func (c *Call) payloadTooNew(payload []byte) error {
	if t := typeOfPayload(payload); t != nil && c.Below(t.level) {
		return rdb.RefusePayload(payload)
	}
	return nil
}

// RedisModule is a Redis module whose commands are built in.
type RedisModule struct {
	Name    string
	Version int // 0 if it follows the version of Redis
}

// searchModule is the only module without a type. Its commands have a group and an ACL category of the same name.
const searchModule = "search"

// RedisModules returns the modules whose commands a cluster has at the given feature level.
func RedisModules(level int) []RedisModule {
	var all []RedisModule
	for _, t := range dataTypes {
		m := RedisModule{t.module, t.moduleVersion}
		if m.Name != "" && t.level <= level && !slices.Contains(all, m) {
			all = append(all, m)
		}
	}
	return slices.Insert(all, min(1, len(all)), RedisModule{Name: searchModule})
}

// moduleOfGroup returns the name of the module that has a group of commands in Redis, or "".
func moduleOfGroup(group string) string {
	if group == searchModule {
		return searchModule
	}
	for _, t := range dataTypes {
		if t.group == group {
			return t.module
		}
	}
	return ""
}

// categoryNames holds the name of each bit of Categories.
var categoryNames = func() []string {
	names := slices.Clone(coreCategoryNames[:])
	for _, t := range dataTypes {
		if t.category != "" && !slices.Contains(names, t.category) {
			names = append(names, t.category)
		}
	}
	return append(names, searchModule)
}()

// CategoryLevel returns the feature level from which ACL rules may name a category.
func CategoryLevel(name string) int {
	for _, t := range dataTypes {
		if t.category == name && !slices.Contains(coreCategoryNames[:], name) {
			return t.level
		}
	}
	return 0
}

// categoryOfGroup returns the ACL category of a group of commands, or 0.
func categoryOfGroup(group string) Categories {
	for _, t := range dataTypes {
		if t.group == group {
			return CategoryNamed([]byte(t.category))
		}
	}
	if group == searchModule {
		return CategoryNamed([]byte(searchModule))
	}
	return groupCategories[group]
}

// SetTypeSettings sets the settings for all later commands. nil selects the defaults. Every replica must run a given
// command with the same settings, and nobody may modify them afterwards.
func (s *Space) SetTypeSettings(to *typeconfig.Settings) {
	for _, st := range s.stores {
		st.typeSettings = to
	}
}

func (st *store) settings() *typeconfig.Settings {
	return cmp.Or(st.typeSettings, typeconfig.Defaults())
}
