package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

func TestEachRowOfTheNodeHasAFunction(t *testing.T) {
	n := startWith(t, nil)
	for _, c := range n.shared.Table.All() {
		assert.Equal(t, c.Scope == cache.ScopeNode || c.Has(cache.QueriesLabels), n.commands[c] != nil, c.Name)
	}
}
