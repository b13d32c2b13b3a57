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

func TestANewClusterWithAListGetsThePipelineOrderHome(t *testing.T) {
	for flags, want := range map[string]string{
		"":                     "client",
		" --spread-keys a* b*": "home",
		" --spread-keys a* --pipeline-order client": "client",
	} {
		w := newWorld(t)
		w.run(three + flags)
		w.run(four + flags)
		for _, host := range []string{"a", "d"} {
			assert.EqualValues(t, want, w.start(host+"-6379", host).PipelineOrder, flags)
		}
	}
}
