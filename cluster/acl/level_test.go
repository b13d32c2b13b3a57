package acl

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
)

func TestRulesForNewTypesNeedTheirLevel(t *testing.T) {
	users := New(NewCatalog(cache.NewTable(cache.Commands)))
	for rule, refused := range map[string]bool{
		"+@cuckoo": true, "-cf.add": true, "(+@topk)": true,
		"+@bloom": false, "+@array": false, "-vadd": false, "+@all -@write": false, // release 1.1.0 accepts these
	} {
		next, err := users.Set("ann", strings.Fields(rule)...)
		require.NoError(t, err, rule)
		assert.Equal(t, refused, users.CheckLevel(next, 12) != nil, rule)
		assert.NoError(t, users.CheckLevel(next, 13), rule)

		later, err := next.Set("ann", "on")
		require.NoError(t, err)
		assert.NoError(t, next.CheckLevel(later, 12), "a rule from the configuration doesn't block other changes")
	}
}
