package indexset

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

func TestAMemberThatLeavesRenewsTheIndexes(t *testing.T) {
	create := strings.Fields("FT.CREATE i TEMPORARY 60 SCHEMA t TAG")
	set, err := setOf(t, "").WithText(resp.AppendCommandString(nil, create...))
	require.NoError(t, err)
	for members, want := range map[int]bool{3: true, 2: false} {
		var x Deadlines
		x.Observe(set, 3, 0)
		x.Observe(set, members, time.Minute)
		assert.Equal(t, want, x.Expired(time.Minute) != nil, "%d members", members)
	}
}
