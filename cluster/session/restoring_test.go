package session

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

func TestAnOperatorMayManageNodesButDeleteNoKeysDuringARestore(t *testing.T) {
	c := newWorld().connect()
	passes := func(name string, flags cache.Flags) bool { return c.passesRestore(&cache.Command{Name: name}, flags) }
	assert.True(t, passes("cluster|forget", cache.Admin))
	assert.False(t, passes("cluster|flushslot", cache.Admin|cache.Write))
	assert.False(t, passes("cluster|countkeysinslot", 0))
	assert.False(t, passes("save", cache.Admin))
}
