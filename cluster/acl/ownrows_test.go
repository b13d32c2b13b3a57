package acl_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cluster/acl"
)

func TestTheRowsOfAProgramKeepAUserInItsDatabases(t *testing.T) {
	own := cache.NewTable([]cache.Command{
		{Name: "set"}, {Name: "bitfield"}, {Name: "select"}, {Name: "flushall"}, {Name: "swapdb"}, {Name: "move"},
		{Name: "copy"}, {Name: "cluster", Sub: []*cache.Command{{Name: "cluster|flushslot"}}},
	})
	users, err := acl.New(acl.NewCatalog(own)).Set("ann", "+@all", "~*", "db=0")
	require.NoError(t, err)
	ann := users.Get("ann")
	for command, allowed := range map[string]bool{
		"select 0": true, "select 1": false, "flushall": false, "swapdb 0 1": false, "move k 1": false,
		"copy a b": true, "copy a b db 1": false, "cluster flushslot 1": false,
	} {
		args := split(command)
		row := own.Find(args)
		assert.Equal(t, allowed, ann.Check(row, args).Reason == acl.Allowed, command)
		assert.Equal(t, allowed, ann.Check(&cache.Command{Name: row.Name}, args).Reason == acl.Allowed, command)
	}
}
