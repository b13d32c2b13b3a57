package script

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

func TestAPatternHasASlotIfItsTagHasNoWildcard(t *testing.T) {
	for pattern, want := range map[string]string{
		"{a}*": "a", "x:{a}:?": "a", "*:{a}": "a", `\{a\-b\}*`: "a-b", "[xy]{a}*{b}": "a", "key": "key", `a\*`: "a*",
	} {
		got, fixed := hashedPart([]byte(pattern))
		assert.True(t, fixed, pattern)
		assert.Equal(t, want, string(got), pattern)
	}
	for _, pattern := range []string{"*", "page:*", "{a*}", "{a?}x", "{}{a}*", "{[ab]}", "[{a}]", `[\]{a}]`, "["} {
		_, fixed := hashedPart([]byte(pattern))
		assert.False(t, fixed, pattern)
	}
}

func TestOnlyTheTagOfItsOwnShardShowsAScriptAllMatches(t *testing.T) {
	s := newServer()
	e := &Engine{space: s.space, call: &cache.Call{Keys: []cache.Key{s.space.Layout().Key([]byte("{a}"))}}}
	for pattern, want := range map[string]bool{"{a}*": false, "{b}*": true, "*": true} {
		args := [][]byte{[]byte("KEYS"), []byte(pattern)}
		assert.Equal(t, want, e.missesKeys(&cache.Call{Cmd: s.store.Table.Find(args), Args: args}), pattern)
	}
}
