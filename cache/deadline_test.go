package cache

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
)

// These times to live have a greater sum than those of two billion keys with a year each.
func TestAverageTTLDoesNotOverflow(t *testing.T) {
	const ttl Millis = 1 << 60
	p := oneShard(t)
	for i := range 150 { // the last 50 replace a deadline
		p.space.set(p.call(0), p.key(fmt.Sprint(i%100)), nil, p.now+ttl)
	}
	assert.Equal(t, ttl, p.space.Stats().Databases[0].AverageTTL(p.now))
}
