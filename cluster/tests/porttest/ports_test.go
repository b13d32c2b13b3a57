package porttest

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNoPortIsFoundTwice(t *testing.T) {
	found := map[int]bool{}
	for _, port := range append(Free(t, 200), Free(t, 200)...) {
		found[port], found[port+10_000] = true, true
	}
	assert.Len(t, found, 800)
}
