package acl_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/acl"
)

func TestANewUserDoesNotInheritTheClientsOfItsNamesake(t *testing.T) {
	before, err := newUsers().Set("ann", "on")
	require.NoError(t, err)
	without, _, err := before.Delete("ann")
	require.NoError(t, err)
	after, err := without.Set("ann", "on", "+@all")
	require.NoError(t, err)
	_, deleted := after.Present(before.Get("ann"))
	assert.True(t, deleted)
}

func TestAFileWithTooManyUsersIsRefused(t *testing.T) {
	var file strings.Builder
	for i := range acl.MaxUsers + 1 {
		fmt.Fprintf(&file, "user u%06d\n", i)
	}
	_, err := newUsers().Load("users.acl", file.String())
	assert.ErrorContains(t, err, "users")
}
