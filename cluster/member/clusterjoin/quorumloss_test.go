package clusterjoin

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestACountThatOverlapsTheLastOneIsIgnored(t *testing.T) {
	var s QuorumLossCheck
	assert.Equal(t, RenewShards, s.Judge(Facts{Leads: true, Now: 2}, &Poll{began: 0}))
	assert.Equal(t, Rest, s.Judge(Facts{Leads: true, Now: 3}, &Poll{began: 1}))
	assert.Equal(t, RenewShards, s.Judge(Facts{Leads: true, Now: 4}, &Poll{began: 2}))
}
