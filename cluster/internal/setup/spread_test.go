package setup

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFirstAndLaterNodesGetSpreadKeys(t *testing.T) {
	w := newWorld(t)
	w.run(three + " --spread-keys cache:*,:1:*")
	w.run(four)
	for _, host := range []string{"a", "d"} {
		assert.Equal(t, ":1:*,cache:*", w.start(host+"-6379", host).SpreadList())
	}
	_, err := newWorld(t).plan(three + " --spread-keys cache:")
	assert.ErrorContains(t, err, "end in *")
}
