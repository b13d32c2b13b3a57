package origincache

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin"
	"duva/config"
)

func TestRepeatedInvalidationsNameACauseThatCanBeRemoved(t *testing.T) {
	depends := []config.Dependency{{Table: "product"}, {Table: "category", Columns: []string{"id"}}}
	cause := func(pattern string, why origin.Reason) string {
		a := &originActor{cfg: &config.Origin{Pattern: pattern, Depends: depends}}
		counts := new(origin.Invalidations)
		for range 5 {
			counts = counts.With(why, 0)
		}
		a.fresh.invalidations.Store(counts)
		return a.repeatedInvalidations(0)
	}
	for why := range origin.NumReasons {
		assert.Equal(t, why == origin.ReasonConnect, cause("menu", why) != "", "%v with a single key", why)
	}
	assert.Equal(t, "every change to the table product invalidates them all", cause("cat:*", origin.ReasonUnkeyed))
	assert.Equal(t, "a table's schema changes", cause("cat:*", origin.ReasonSchema))
}
