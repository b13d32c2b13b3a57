package clusterjoin

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAClusterOfOneIsNoHome(t *testing.T) {
	for members, want := range map[int]Cluster{1: {}, 2: {7}} {
		home, _ := (&Contact{From: Process{Repl: Cluster{7}}, Members: make([]Address, members)}).lastCluster()
		assert.Equal(t, want, home)
	}
}
