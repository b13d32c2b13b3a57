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

func TestTheLastFourRenewalsStayValid(t *testing.T) {
	users, err := acl.RequirePassword(newUsers(), "0")
	require.NoError(t, err)
	for _, next := range []string{"1", "2", "3", "1", "1", "4", "5", "0"} {
		users = users.Renew("0", next)
	}
	for password, valid := range map[string]bool{"0": true, "1": true, "2": false, "3": true, "4": true, "5": true} {
		assert.Equal(t, valid, users.Authenticate(acl.Default, []byte(password)) != nil, password)
	}
	admins, _ := users.Admins()
	assert.Len(t, admins, 5, "a node may join with any of them")
}
