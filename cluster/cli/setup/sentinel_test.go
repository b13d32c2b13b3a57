package setup

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestANewClusterWithASentinelPortGetsFollowerRoleSlave(t *testing.T) {
	for flags, want := range map[string]string{
		"":                       "master",
		" --sentinel-port 0":     "master",
		" --sentinel-port 26379": "slave",
		" --sentinel-port 26379 --follower-role master": "master",
	} {
		w := newWorld(t)
		w.run(three + flags)
		w.run(four + flags)
		for _, host := range []string{"a", "d"} {
			assert.Equal(t, want, w.start(host+"-6379", host).FollowerRole, flags)
		}
	}
}
