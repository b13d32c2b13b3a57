package indexset

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"duva/cache"
	"duva/resp"
)

// Limits on a Set. A change that would exceed one is rejected.
const (
	MaxIndexes         = 1000     // a write to an indexed key is checked against every index
	MaxDefinitionBytes = 64 << 10 // for one stored definition
	MaxBytes           = 1 << 20  // for all definitions together, which nodes exchange in a single message
)

// Refusal is an error whose message is the complete reply to the client.
type Refusal string

func (r Refusal) Error() string { return string(r) }

// Client libraries match on these Redis error messages.
const (
	ErrExists  Refusal = "Index already exists"
	ErrUnknown Refusal = "Unknown index name"

	ErrUnknownToDrop Refusal = "Unknown Index name" // from FT.DROPINDEX and FT.DROP
)

// Definition is an index with its stored form.
type Definition struct {
	*cache.Index
	Text    string
	Aliases []string // sorted
	Digest  string   // hash of Text without the aliases; with the name, it identifies the index across nodes
}

// Define returns the definition that an FT.CREATE command describes. The error is a Refusal.
func Define(args [][]byte) (*Definition, error) {
	switch size := resp.CommandLen(args); {
	case size > MaxDefinitionBytes:
		return nil, Refusal(fmt.Sprintf("ERR the definition of the index has %d bytes; the limit is %d",
			size, MaxDefinitionBytes))
	case len(args) < 2 || len(args[1]) == 0:
		return nil, Refusal("ERR an index needs a name")
	}
	args = slices.Concat([][]byte{[]byte("FT.CREATE")}, args[1:])
	aliases, plain, err := CutAliases(args)
	if err != nil {
		return nil, err
	}
	index, err := cache.ParseIndex(plain)
	if err != nil {
		return nil, Refusal(err.Error())
	}
	text := resp.AppendCommand(nil, args...)
	sum := sha256.Sum256(resp.AppendCommand(nil, plain...))
	return &Definition{index, string(text), aliases, hex.EncodeToString(sum[:16])}, nil
}

// Set holds definitions with distinct names. A nil *Set is empty.
type Set struct {
	list []*Definition // sorted by name
}

// All returns the definitions, sorted by name. The caller must not modify the slice.
func (s *Set) All() []*Definition {
	if s == nil {
		return nil
	}
	return s.list
}

// Indexes returns the definitions in the form that a keyspace needs.
func (s *Set) Indexes() (all []*cache.Index) {
	for _, d := range s.All() {
		all = append(all, d.Index)
	}
	return all
}

func (s *Set) find(name string) (at int, found bool) {
	return slices.BinarySearchFunc(s.All(), name, func(d *Definition, name string) int {
		return strings.Compare(d.Name(), name)
	})
}

// Get returns the definition with the given name, or nil.
func (s *Set) Get(name string) *Definition {
	if at, found := s.find(name); found {
		return s.list[at]
	}
	return nil
}

// With returns a copy of the set with d added. d takes over its aliases from any other definitions that have them. The
// error is ErrExists, or a Refusal that names a limit.
func (s *Set) With(d *Definition) (_ *Set, err error) {
	for _, alias := range d.Aliases {
		s, err = s.withoutAlias(alias)
		if err != nil {
			return nil, err
		}
	}
	at, found := s.find(d.Name())
	size := len(d.Text)
	for _, other := range s.All() {
		size += len(other.Text)
	}
	switch {
	case found:
		return nil, ErrExists
	case len(s.All()) >= MaxIndexes:
		return nil, Refusal(fmt.Sprintf(
			"ERR there are %d indexes, which is the limit: drop one with FT.DROPINDEX", MaxIndexes))
	case size > MaxBytes:
		return nil, Refusal(fmt.Sprintf(
			"ERR the definitions of all indexes would have %d bytes; the limit is %d: drop one with FT.DROPINDEX",
			size, MaxBytes))
	}
	return &Set{slices.Concat(s.All()[:at], []*Definition{d}, s.All()[at:])}, nil
}

// Without returns a copy of the set without the named definition. The error is ErrUnknown.
func (s *Set) Without(name string) (*Set, error) {
	at, found := s.find(name)
	if !found {
		return nil, ErrUnknown
	}
	return &Set{slices.Concat(s.list[:at], s.list[at+1:])}, nil
}

// Merged returns a copy of the set with all of other's definitions added, replacing any with the same names.
func (s *Set) Merged(other *Set) (_ *Set, err error) {
	for _, d := range other.All() {
		if rest, err := s.Without(d.Name()); err == nil {
			s = rest
		}
		if s, err = s.With(d); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// Change computes new definitions from the current ones. It must be pure, because it is called again if another node
// has changed them concurrently.
type Change func(present *Set) (*Set, error)

// Cluster stores the definitions for all of its nodes. Its methods are safe for concurrent use, and each calls done
// once, from an actor.
type Cluster interface {
	// Change replaces the definitions on all nodes. The callback receives nil once this node has the new definitions.
	// Otherwise it receives the error from the change function, or the reason why the cluster has not confirmed the
	// change.
	Change(change Change, done func(error))

	// Refresh calls done once this node has every change that any node acknowledged before the call. If done receives
	// an error, some may be missing.
	Refresh(done func(error))
}
