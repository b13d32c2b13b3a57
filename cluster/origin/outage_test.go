package origin

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAllWritesBeforeOneThatFailsArrive(t *testing.T) { // origin:O9
	b := backlogOf("a b c d e f g h +i j k")
	s := NewSender(b, MostWrites)
	for range 30 {
		_, _, _, writes, ok := s.Next(0)
		require.True(t, ok)
		var err error
		if slices.ContainsFunc(writes, func(w Write) bool { return string(w.Name) == "i" }) {
			err = errors.New("no answer")
		}
		b.Arrived(s.End(-1, err).To)
		s.Again()
	}
	assert.Equal(t, "h", string(b.First().Name), "a command stays whole")
}

func TestTheNextWriteOfAKeyHasTheFieldsOfARefusedOne(t *testing.T) {
	b := backlogOf("")
	for _, fields := range []string{"a b", "b c", "d"} {
		w := Write{Name: []byte("k"), Stars: [][]byte{[]byte("k")}, Fields: [][]byte{}, Partial: true, Changed: bytes.Fields([]byte(fields))}
		b.Add(Owed{Write: w})
	}
	assert.Empty(t, b.Refuse(1, 1, "no"))
	assert.Equal(t, bytes.Fields([]byte("b c a")), b.First().Changed)
	assert.Equal(t, b, restored(t, b, NewPattern("*")))
	b.Refuse(2, 2, "no")
	assert.Len(t, b.Arrived(3), 1)
	assert.Zero(t, b.Bytes())
}

func TestProbesDoNotStickToOneKey(t *testing.T) {
	var w Witnesses
	key := func(name string) Key { return Key{Name: []byte(name)} }
	next := func(n int) (names string) {
		for range n {
			k, _ := w.Next()
			names += string(k.Name)
		}
		return names
	}
	assert.Empty(t, next(4))
	w.Failed(key("f"))
	w.Wanted(key("w"))
	assert.Equal(t, "wffw", next(4))
	w.Answered(key("a"))
	w.Answered(key("b"))
	assert.Equal(t, "bfbw", next(4))
	w.Doubt(key("b"))
	assert.Equal(t, "a", next(1))
}

func TestAllKeysAreFirmIfTooManyAre(t *testing.T) {
	f := NewFirm(maxKeys) // it has room for two
	f.Add(1, 100, 0)
	f.Add(2, 100, 0)
	assert.False(t, f.Has(3, 100))
	f.Add(3, 200, 0)
	assert.Equal(t, []bool{true, true, false}, []bool{f.Has(3, 200), f.Has(4, 200), f.Has(4, 201)})
	f.Add(5, 90_000, 60_000)
	assert.Equal(t, []bool{true, false}, []bool{f.Has(5, 90_000), f.Has(6, 90_000)}, "past deadlines make room")
}
