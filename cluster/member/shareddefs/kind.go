package shareddefs

import (
	"bytes"
	"fmt"

	"duva/cluster/topology"
	"duva/persist/datadir"
)

// Kind is a kind of shared definition. Each kind has its own version and its own file.
type Kind int

// The kinds, in the order in which a node applies them.
const (
	Users Kind = iota
	Libraries
	Demands // the cluster port's requirements (see package peerauth), and the marker for a restore
	Indexes
	Settings

	Kinds // the number of kinds
)

var kinds = [Kinds]struct {
	name, file string
	entry      topology.Kind
}{
	Users:     {"users", datadir.Users, topology.UsersEntry},
	Libraries: {"libraries", datadir.Libraries, topology.LibrariesEntry},
	Demands:   {"demands", datadir.Door, topology.DoorEntry},
	Indexes:   {"indexes", datadir.Schemas, topology.IndexesEntry},
	Settings:  {"settings", datadir.Settings, topology.SettingsEntry},
}

// KindOf returns the kind of definitions that an entry changes, or false if it changes none.
func KindOf(e *topology.Entry) (Kind, bool) {
	for k := range Kinds {
		if kinds[k].entry == e.Kind {
			return k, true
		}
	}
	return 0, false
}

// String returns the kind's name for use in error messages.
func (k Kind) String() string { return kinds[k].name }

// In returns a topology's definitions of this kind.
func (k Kind) In(t *topology.Topology) *topology.Texts {
	return [Kinds]*topology.Texts{
		Users: &t.Users, Libraries: &t.Libraries, Demands: &t.Door, Indexes: &t.Indexes, Settings: &t.Settings,
	}[k]
}

// File returns the name of the file in which a member stores definitions of this kind.
func (k Kind) File() string { return kinds[k].file }

// EncodeFile returns the contents of a definitions file: the cluster ID, followed by the output of
// topology.AppendTexts.
func EncodeFile(cluster [20]byte, t *topology.Texts) []byte {
	return topology.AppendTexts(cluster[:], t)
}

// ParseFile is the inverse of EncodeFile. It returns no definitions if the file belongs to another cluster.
func ParseFile(k Kind, cluster [20]byte, content []byte) (topology.Texts, error) {
	rest, own := bytes.CutPrefix(content, cluster[:])
	if !own {
		return topology.Texts{}, nil
	}
	t, err := topology.ParseTexts(rest, kinds[k].entry)
	if err != nil {
		return t, fmt.Errorf("the file %s: %w", k.File(), err)
	}
	return t, nil
}
