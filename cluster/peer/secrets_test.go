package peer

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNodesConnectWhileTheirSecretChanges(t *testing.T) {
	knowing := func(self Identity, letters string) Options { // each letter is a secret, the oldest first
		all := bytes.Split([]byte(letters), nil)
		return Options{Self: self, Purpose: Beat, Secret: all[0], LaterSecrets: all[1:]}
	}
	for _, tt := range []struct {
		one, other string
		want       bool
	}{
		{"ab", "a", true}, {"ab", "ab", true}, {"ab", "b", true}, {"abc", "b", true}, {"ac", "bc", true},
		{"abd", "cd", true}, {"ab", "c", false}, {"ab", "cd", false},
	} {
		one, other := knowing(identity(nodeA), tt.one), knowing(identity(nodeB), tt.other)
		for _, ends := range [][2]Options{{one, other}, {other, one}} {
			d, a, _, _ := shake(t, ends[0], ends[1])
			assert.Equal(t, tt.want, d.Done, tt)
			assert.Equal(t, tt.want, a.Done, tt)
		}
	}
}
