package replica

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestGroupsWhoseWritesWaitShareTheTrickle(t *testing.T) {
	indebted := &group{waiting: make([]submitted, 9), snapshotCredit: -700}
	thrifty := &group{waiting: make([]submitted, 1), snapshotCredit: 300}
	reading := &group{}
	d := &driver{asking: []*group{indebted, thrifty, reading}, room: allowance{earned: 5000}}
	for range 2 { // the second allowance adds nothing
		d.setRoom(allowance{waits: true, earned: 6000})
		credits := []int64{indebted.snapshotCredit, thrifty.snapshotCredit, reading.snapshotCredit}
		assert.Equal(t, []int64{-200, 500, 0}, credits)
	}
}
