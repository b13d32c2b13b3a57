package session

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cluster/acl"
)

// These tests drive sessions like a program that has rows of its own, and does not call Round.Supply.

func TestAPlainDriverGetsOneMessageInARound(t *testing.T) {
	w := newWorld()
	w.member("foo", "")
	w.shared.SetReplicated(true)
	c := w.connect()
	c.Filled(copy(c.Buffer(), lines("PUBLISH a 1 / PUBLISH a 2")))
	require.Equal(t, Node, c.Next(w.round, micros, 1))
	assert.Equal(t, 1, w.round.Calls())
}

// Leg.Spill would send the long reply of a part to the client.
func TestAPlainDriverGetsNoPartsInALeg(t *testing.T) {
	w := newWorld()
	w.member("hello", "foo bar")
	w.shared.ForwardCommands(true)
	c := w.connect()
	c.Filled(copy(c.Buffer(), lines("MGET foo bar")))
	c.Next(w.round, micros, 1)
	require.True(t, c.Divided())
	assert.Empty(t, w.round.Legs())
	assert.Equal(t, 1, w.round.Calls())
}

func TestTheRowsOfAProgramHaveTheTraitsOfTheirNames(t *testing.T) {
	w := newWorld()
	table := NewTable([]cache.Command{{Name: "unsubscribe", Scope: cache.ScopeNode}, {Name: "shutdown"}})
	w.shared = NewShared(w.layout, "7.2.4", acl.NewCatalog(table))
	assert.True(t, w.shared.audited[table.Lookup([]byte("shutdown")).ID])
	c := w.connect()
	c.Subscribe(true)
	c.Filled(copy(c.Buffer(), lines("UNSUBSCRIBE")))
	assert.Equal(t, Node, c.Next(w.round, micros, 1))
}
