package findings

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestHeavyKeysSurviveManyLightOnes(t *testing.T) {
	var h Heaviest
	for i := range 3 * maxWeighed {
		h.Add([]byte(strconv.Itoa(i)), 1)
		h.Add([]byte("hot"), 2)
		h.Add([]byte("warm"), 1)
	}
	assert.Equal(t, []Weight{{"hot", 6 * maxWeighed}, {"warm", 3 * maxWeighed}}, h.Top(2))
	assert.LessOrEqual(t, len(h.places), maxWeighed)
}
