package driver

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin"
	"duva/config"
)

func TestARowWhoseKeyLoadsAnotherIsNotListed(t *testing.T) {
	l := &Origin{Settings: config.Origin{Pattern: "*:*"}}
	keys, err := l.KeysOf([][][]byte{bytes.Fields([]byte("a b:c")), bytes.Fields([]byte("d:e f"))})
	assert.Equal(t, [][]byte{[]byte("a:b:c")}, keys)
	assert.Equal(t, origin.Unnamed{Keys: [][]byte{[]byte("d:e:f")}}, err)
}
