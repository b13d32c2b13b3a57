package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

func TestRowsStateTheTraitsThatTheirNamesImply(t *testing.T) {
	for _, row := range cache.NewTable(Commands).All() {
		assert.Equal(t, catalog.Table.LookupFull([]byte(row.Name)).Traits, row.Traits, row.Name)
	}
}
