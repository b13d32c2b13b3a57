package cache

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

func TestOnlyNamedKeysHaveTheirUsualSlots(t *testing.T) {
	l := Layout{Shards: 3, Spread: NewSpread(":1:*,cache:*")}
	for key, named := range map[string]bool{
		"cache:1": true, "cache:": true, ":1:page": true, "lock:{cache:1}": true, "cache:{}": true,
		"cache": false, "Cache:1": false, "job:1": false, "cache:{job}": false, "": false,
	} {
		want := 0
		if named {
			want = Slot([]byte(key))
		}
		assert.Equal(t, named, l.Spreads([]byte(key)), key)
		assert.Equal(t, want, l.Slot([]byte(key)), key)
		assert.EqualValues(t, l.Shard(want), l.Key([]byte(key)).Shard, key)
	}
}

func TestWithoutAHomeAllKeysHaveTheirUsualSlots(t *testing.T) {
	for _, spread := range []*Spread{nil, NewSpread(""), NewSpread("*")} {
		l, listed := Layout{Spread: spread}, spread.String() != ""
		assert.Equal(t, 12182, l.Slot([]byte("foo")))
		assert.False(t, l.HasHome())
		assert.Equal(t, listed, l.HasSpread())
		assert.Equal(t, listed, l.Spreads([]byte("foo")))
	}
}

func TestEachSlotHasATagUnderEachList(t *testing.T) {
	for _, list := range []string{"", "*", "cache:*"} {
		l := Layout{Spread: NewSpread(list)}
		for slot := range slots {
			tag := []byte(l.TagFor(slot))
			require.Equal(t, []int{slot, slot}, []int{l.Slot(tag), Slot(tag)}, list)
		}
	}
}

func TestThePartsOfAValueHaveItsSlotUnderAList(t *testing.T) {
	l := Layout{Spread: NewSpread("cache:*")}
	for _, key := range []string{"cache:1", "job:1"} {
		for _, args := range l.InParts(bytes.Fields([]byte("RPUSH " + key + " x"))) {
			assert.Equal(t, l.Slot([]byte(key)), l.Slot(args[1]), "%s", args)
		}
	}
}

// Replicas have different lists during the rolling restart that adds one, and must end a script at the same place.
func TestTheWorkOfRenameDoesNotDependOnTheList(t *testing.T) {
	work := func(list string) (sum Work) {
		s := NewKeyspace(Layout{Shards: 1, Owners: 1, Databases: 1, Spread: NewSpread(list)}).All()
		args := bytes.Fields([]byte("RPUSH a x y z"))
		c := &Call{Cmd: NewTable(Commands).Find(args), Args: args, Keys: []Key{s.layout.Key(args[1])}, Now: 1}
		c.Reply = new(resp.Reply)
		c.Cmd.Run(s, c)
		c.Keys = append(c.Keys, s.layout.Key([]byte("b")))
		meter{space: s, call: c, spend: func(w Work) { sum += w }}.rename()
		return sum
	}
	require.Positive(t, work(""))
	assert.Equal(t, work(""), work("cache:*"))
}
