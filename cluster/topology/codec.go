package topology

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"

	"duva/cache"
	"duva/cluster/level"
	"duva/persist/binreader"
	"duva/raft"
)

// Kind is the kind of an Entry. The package documentation describes the effects.
type Kind uint8

const (
	CreateEntry Kind = iota + 1
	JoinEntry
	_ // no release writes this kind
	DrainEntry
	ForgetEntry
	PlaceEntry
	FactorEntry
	LevelEntry
	UsersEntry
	LibrariesEntry
	DoorEntry
	BranchEntry // has the fields of PlaceEntry
	IndexesEntry
	SettingsEntry
	SplitEntry     // has Places without Want
	SplitDoneEntry // likewise
)

// Entry is one change of the topology. The comments name the kinds that use a field; it is zero in the others.
type Entry struct {
	Kind   Kind
	Time   int64        // Unix time in milliseconds, by the clock of the meta group's leader
	Node   Member       // Create, Join; Drain: ID and Draining; Forget: ID
	Meet   bool         // Join: a member's CLUSTER MEET asks for it, so a tombstone does not matter
	Number int          // Create, Factor: the replication factor; Level: the level
	Base   raft.Index   // Place: the version of the topology from which the places were computed; Users, Libraries, Door, Indexes: that of the texts
	Places []Place      // Place
	Texts  []TextChange // Users, Libraries, Door, Indexes: each name once

	SpreadKeys string // Create, Split, SplitDone: the list to fix
}

// Place changes the wanted replicas of one shard.
type Place struct {
	Shard int
	Want  []Want
}

// maxAddress is the longest address: a name of 253 bytes, a colon and a port.
const maxAddress = 259

// maxZone is the longest name of a zone.
const maxZone = 255

// withTraits is added to the kind of an entry that ends with the traits of its node. Releases below TraitsLevel cannot read such an entry.
const withTraits = 0x80

// ErrFormat is the error for bytes that are not an encoded entry or topology.
var ErrFormat = errors.New("topology: invalid encoding")

// AppendEntry appends the encoding of e to dst: all fields in order. Numbers are varints, lists and strings begin with
// their length.
func AppendEntry(dst []byte, e *Entry) []byte {
	kind := byte(e.Kind)
	if e.Node.Traits != (Traits{}) {
		kind |= withTraits
	}
	if e.SpreadKeys != "" || e.Node.SpreadKeys != "" {
		kind |= withSpread
	}
	dst = append(dst, kind)
	dst = binary.AppendVarint(dst, e.Time)
	dst = appendMember(dst, &e.Node)
	dst = appendBool(dst, e.Meet)
	dst = binary.AppendVarint(dst, int64(e.Number))
	dst = binary.AppendUvarint(dst, uint64(e.Base))
	dst = binary.AppendUvarint(dst, uint64(len(e.Places)))
	for _, p := range e.Places {
		dst = appendWant(binary.AppendVarint(dst, int64(p.Shard)), p.Want)
	}
	if _, l := new(Topology).of(e.Kind); l != nil { // the releases before UsersLevel know neither kind
		dst = binary.AppendUvarint(dst, uint64(len(e.Texts)))
		for i := range e.Texts {
			dst = appendBool(appendText(dst, &e.Texts[i].Text), e.Texts[i].Delete)
		}
	}
	if kind&withTraits != 0 {
		dst = appendTraits(dst, e.Node.Traits)
	}
	if kind&withSpread != 0 {
		dst = appendString(appendString(dst, e.SpreadKeys), e.Node.SpreadKeys)
	}
	return dst
}

// ParseEntry decodes the output of AppendEntry. The entry does not share memory with b.
func ParseEntry(b []byte) (Entry, error) {
	d := decoder{binreader.At(b)}
	kind := d.byte()
	e := Entry{Kind: Kind(kind &^ (withTraits | withSpread)), Time: d.varint(), Node: d.member(), Meet: d.bool(),
		Number: int(d.varint()), Base: raft.Index(d.Uvarint())}
	for range d.length(cache.ShardNumbers) {
		e.Places = append(e.Places, Place{Shard: int(d.varint()), Want: d.want()})
	}
	if _, l := new(Topology).of(e.Kind); l != nil {
		for range d.length(2*MaxUsers + 1) { // it may delete all of them, and set as many others and the record
			e.Texts = append(e.Texts, TextChange{Text: d.named(), Delete: d.bool()})
		}
	}
	if kind&withTraits != 0 {
		e.Node.Traits = d.traits()
	}
	if kind&withSpread != 0 {
		e.SpreadKeys, e.Node.SpreadKeys = d.text(maxSpread), d.text(maxSpread)
	}
	return e, d.end()
}

// Encode returns the encoding of the whole topology, for snapshots. Equal topologies have equal encodings.
func (t *Topology) Encode() []byte {
	dst := t.encodeNodes()
	if t.Level >= UsersLevel {
		dst = appendList(dst, &t.Users)
	}
	if t.Level >= LibrariesLevel {
		dst = appendList(dst, &t.Libraries)
	}
	if t.Level >= DoorLevel {
		dst = appendList(dst, &t.Door)
	}
	if t.Level >= indexesLevel {
		dst = appendList(dst, &t.Indexes)
	}
	if t.Level >= settingsLevel {
		dst = appendList(dst, &t.Settings)
	}
	if t.Level >= level.ConfiguredUsers {
		dst = appendString(dst, t.Users.Record)
	}
	return t.appendSpread(dst)
}

// encodeNodes returns the encoding without the texts.
func (t *Topology) encodeNodes() []byte {
	dst := binary.AppendUvarint(nil, uint64(t.Version))
	dst = binary.AppendVarint(dst, int64(t.Level))
	dst = binary.AppendVarint(dst, int64(t.Factor))
	dst = binary.AppendUvarint(dst, uint64(len(t.Members)))
	for i := range t.Members {
		dst = appendMember(dst, &t.Members[i])
	}
	dst = binary.AppendUvarint(dst, uint64(len(t.Tombstones)))
	for _, s := range t.Tombstones {
		dst = binary.AppendVarint(append(dst, s.ID[:]...), s.At)
	}
	dst = binary.AppendUvarint(dst, uint64(len(t.Shards)))
	for _, s := range t.Shards {
		dst = t.appendBranch(appendWant(dst, s.Want), &s)
	}
	if t.Level >= TraitsLevel {
		dst = binary.AppendVarint(dst, int64(t.Databases))
		for i := range t.Members {
			dst = appendTraits(dst, t.Members[i].Traits)
		}
	}
	return t.appendSplits(dst)
}

// LevelOf returns the level of an encoded topology, even if only a newer release can decode the rest.
func LevelOf(b []byte) int {
	d := decoder{binreader.At(b)}
	d.Uvarint() // the version
	return int(d.varint())
}

// Decode decodes the output of Encode.
func Decode(b []byte) (*Topology, error) {
	d := decoder{binreader.At(b)}
	t := &Topology{Version: raft.Index(d.Uvarint()), Level: int(d.varint()), Factor: int(d.varint())}
	for range d.length(raft.MaxMembers) {
		t.Members = append(t.Members, d.member())
	}
	for range d.length(maxTombstones) {
		t.Tombstones = append(t.Tombstones, Tombstone{ID: d.id(), At: d.varint()})
	}
	for range d.length(cache.ShardNumbers) {
		t.Shards = append(t.Shards, d.shard(t.Level))
	}
	if t.Level >= TraitsLevel {
		t.Databases = int(d.varint())
		for i := range t.Members {
			t.Members[i].Traits = d.traits()
		}
	}
	d.splits(t)
	if t.Level >= UsersLevel {
		t.Users = d.texts()
	}
	if t.Level >= LibrariesLevel {
		t.Libraries = d.texts()
	}
	if t.Level >= DoorLevel {
		t.Door = d.texts()
	}
	if t.Level >= indexesLevel {
		t.Indexes = d.texts()
	}
	if t.Level >= settingsLevel {
		t.Settings = d.texts()
	}
	if t.Level >= level.ConfiguredUsers {
		t.Users.Record = d.text(maxTextsBytes)
	}
	d.spread(t)
	if err := d.end(); err != nil {
		return nil, err
	}
	return t, t.check()
}

// Hash returns a hash of the topology. It is equal on all replicas that have applied the same entries.
func (t *Topology) Hash() uint64 {
	h := fnv.New64a()
	h.Write(t.Encode())
	return h.Sum64()
}

func appendMember(dst []byte, m *Member) []byte {
	dst = binary.AppendUvarint(append(dst, m.ID[:]...), m.Life)
	dst = binary.AppendVarint(dst, int64(m.Highest))
	dst = appendString(appendString(dst, m.Client), m.Peer)
	return appendBool(dst, m.Draining)
}

func appendTraits(dst []byte, t Traits) []byte {
	return binary.AppendVarint(appendString(dst, t.Zone), int64(t.Databases))
}

// AppendTexts appends the encoding of texts to dst. Nothing may follow it.
func AppendTexts(dst []byte, u *Texts) []byte {
	dst = appendList(dst, u)
	if u.Record == "" { // the format below level.ConfiguredUsers
		return dst
	}
	return appendString(dst, u.Record)
}

// appendList appends texts without their record.
func appendList(dst []byte, u *Texts) []byte {
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(u.Version)), uint64(len(u.List)))
	for i := range u.List {
		dst = appendText(dst, &u.List[i])
	}
	return dst
}

// ParseTexts decodes the output of AppendTexts. The texts are those that entries of the kind change.
func ParseTexts(b []byte, kind Kind) (Texts, error) {
	d := decoder{binreader.At(b)}
	u := d.texts()
	if kind == UsersEntry && len(d.Rest) > 0 {
		if u.Record = d.text(maxTextsBytes); u.Record == "" {
			d.Fail()
		}
	}
	if err := d.end(); err != nil {
		return Texts{}, err
	}
	_, l := new(Topology).of(kind)
	if fault := l.check(u.List); fault != "" {
		return Texts{}, fmt.Errorf("topology: %s", fault)
	}
	return u, nil
}

func appendText(dst []byte, u *Text) []byte { return appendString(appendString(dst, u.Name), u.Body) }

func appendString(dst []byte, s string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))), s...)
}

func appendWant(dst []byte, want []Want) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(want)))
	for _, w := range want {
		dst = appendBool(append(dst, w.Node[:]...), w.Voter)
	}
	return dst
}

func appendBool(dst []byte, b bool) []byte {
	if b {
		return append(dst, 1)
	}
	return append(dst, 0)
}

// decoder reads the fields of entries and snapshots.
type decoder struct{ binreader.Cursor }

func (d *decoder) end() error {
	if !d.Done() {
		return ErrFormat
	}
	return nil
}

// varint reads a signed number, which binary.AppendVarint has written as 2n, or as -2n-1 if it is negative.
func (d *decoder) varint() int64 {
	u := d.Uvarint()
	return int64(u>>1) ^ -int64(u&1)
}

// length reads the length of a list or string, which is at most limit. Each element has at least one byte.
func (d *decoder) length(limit int) int {
	n := d.Uvarint()
	if n > uint64(min(limit, len(d.Rest))) {
		d.Fail()
		return 0
	}
	return int(n)
}

func (d *decoder) byte() byte { return byte(d.Little(1)) }
func (d *decoder) bool() bool { return d.byte() != 0 }

func (d *decoder) id() (id raft.NodeID) {
	copy(id[:], d.Take(uint64(len(id))))
	return id
}

// text reads a string of at most limit bytes.
func (d *decoder) text(limit int) string { return string(d.Take(uint64(d.length(limit)))) }

func (d *decoder) member() Member {
	return Member{ID: d.id(), Life: d.Uvarint(), Highest: int(d.varint()), Client: d.text(maxAddress),
		Peer: d.text(maxAddress), Draining: d.bool()}
}

func (d *decoder) traits() Traits { return Traits{Zone: d.text(maxZone), Databases: int(d.varint())} }

func (d *decoder) named() Text { return Text{Name: d.text(MaxUserBytes), Body: d.text(maxTextsBytes)} }

func (d *decoder) texts() (u Texts) {
	u.Version = raft.Index(d.Uvarint())
	for range d.length(MaxUsers) {
		u.List = append(u.List, d.named())
	}
	return u
}

func (d *decoder) want() (want []Want) {
	for range d.length(raft.MaxMembers) {
		want = append(want, Want{Node: d.id(), Voter: d.bool()})
	}
	return want
}
