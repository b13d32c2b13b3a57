package origincache

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/freshness"
	"duva/config"
)

func TestRepeatedInvalidationsNameACauseThatCanBeRemoved(t *testing.T) {
	depends := []config.Dependency{{Table: "product"}, {Table: "category", Columns: []string{"id"}}}
	cause := func(pattern string, why freshness.Reason) string {
		a := &originActor{cfg: &config.Origin{Pattern: pattern, Depends: depends}}
		counts := new(freshness.Invalidations)
		for range 5 {
			counts = counts.With(why, 0)
		}
		a.fresh.invalidations.Store(counts)
		return a.repeatedInvalidations(0)
	}
	for why := range freshness.Reasons {
		assert.Equal(t, why == freshness.Connect, cause("menu", why) != "", "%v with a single key", why)
	}
	assert.Equal(t, "every change to the table product invalidates them all", cause("cat:*", freshness.Unkeyed))
	assert.Equal(t, "a table's schema changes", cause("cat:*", freshness.Schema))
}
