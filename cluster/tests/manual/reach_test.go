package manual

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/node"
	"duva/cluster/session"
	"duva/cluster/session/trait"
)

func TestEachCommandDeclaresItsReach(t *testing.T) {
	for _, row := range session.NewTable(node.Commands).All() {
		if len(row.Sub) == 0 {
			assert.NotEmpty(t, trait.Reach(row), "add a reach to the traits in the row of %s", row.Name)
		}
	}
	assert.Empty(t, trait.Reach(&cache.Command{Name: "origin|new"}), "a subcommand inherits no reach")
}
