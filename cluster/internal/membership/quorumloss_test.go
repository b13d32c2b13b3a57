package membership

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestACountThatOverlapsTheLastOneIsIgnored(t *testing.T) {
	var s Census
	assert.Equal(t, RenewShards, s.Judge(Facts{Leads: true, Now: 2}, &Count{began: 0}))
	assert.Equal(t, Rest, s.Judge(Facts{Leads: true, Now: 3}, &Count{began: 1}))
	assert.Equal(t, RenewShards, s.Judge(Facts{Leads: true, Now: 4}, &Count{began: 2}))
}
