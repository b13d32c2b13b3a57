package manual

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cluster/node"
	"duva/cluster/session"
)

// Behind a load balancer, a command about the server reaches any node. So its reach is a decision, which the page states.
func TestEachCommandAboutTheServerHasItsReach(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(top, ".docs", "reference", "nodes.md"))
	require.NoError(t, err)
	listed := func(name string) bool { return strings.Contains(string(page), "`"+strings.ToUpper(name)+"`") }
	for _, row := range session.NewTable(node.Commands).All() {
		container, sub, _ := strings.Cut(row.Name, "|")
		family, _, _ := strings.Cut(row.Name, ".")
		if row.Scope == cache.ScopeNode && len(row.Sub) == 0 && sub != "help" {
			assert.True(t, listed(container) || listed(container+" "+sub) || listed(family+".*"), row.Name)
		}
	}
}
