package shareddefs

import (
	"bytes"
	"fmt"

	"duva/cluster/internal/storage/datadir"
	"duva/cluster/topology"
)

// Kind is a kind of texts. Each has a version and a file of its own.
type Kind int

// The kinds, in the order in which a node puts them in force.
const (
	Users Kind = iota
	Libraries
	Demands // see package peerauth; the mark of a restore is among them, too
	Indexes
	Settings

	Kinds // their number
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

// KindOf returns the kind of texts that an entry changes, or false if it changes none.
func KindOf(e *topology.Entry) (Kind, bool) {
	for k := range Kinds {
		if kinds[k].entry == e.Kind {
			return k, true
		}
	}
	return 0, false
}

// String returns the name of the kind in errors.
func (k Kind) String() string { return kinds[k].name }

// In returns the texts of this kind in a topology.
func (k Kind) In(t *topology.Topology) *topology.Texts {
	return [Kinds]*topology.Texts{
		Users: &t.Users, Libraries: &t.Libraries, Demands: &t.Door, Indexes: &t.Indexes, Settings: &t.Settings,
	}[k]
}

// File returns the name of the file in which a member keeps these texts.
func (k Kind) File() string { return kinds[k].file }

// EncodeFile returns the content of such a file: the id of the cluster, and the output of topology.AppendTexts.
func EncodeFile(cluster [20]byte, t *topology.Texts) []byte {
	return topology.AppendTexts(cluster[:], t)
}

// ParseFile reverses EncodeFile. It returns no texts if the file belongs to another cluster.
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
