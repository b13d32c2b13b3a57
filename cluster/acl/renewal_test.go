package acl_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/acl"
)

func TestARenewalEndsWithTheOldPassword(t *testing.T) {
	users, err := acl.RequirePassword(newUsers(), "old")
	require.NoError(t, err)
	users = users.Renew("old", "next")
	assert.NotNil(t, users.Authenticate(acl.Default, []byte("next")))
	users, err = users.Load("f", users.File())
	require.NoError(t, err)
	assert.NotNil(t, users.Authenticate(acl.Default, []byte("next")), "after ACL LOAD")
	users, err = acl.RequirePassword(users, "other")
	require.NoError(t, err)
	assert.Nil(t, users.Authenticate(acl.Default, []byte("next")))
}
