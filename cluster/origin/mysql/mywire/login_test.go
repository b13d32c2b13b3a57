package mywire

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyAPrivateConnectionCarriesThePassword(t *testing.T) {
	const asksForKey = "\x02"
	for want, l := range map[string]Login{"secret\x00": {Private: true}, asksForKey: {TrustKey: true}, "": {}} {
		l.Password = "secret"
		answer, _, err := l.Receive([]byte{markMore, 4})
		assert.Equal(t, want, string(answer))
		assert.Equal(t, want == "", err != nil)
	}
}
