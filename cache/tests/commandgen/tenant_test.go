package commandgen

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
)

func TestTenantsCoverTheTableAndKeepToTheirKeysAndBytes(t *testing.T) {
	simtest.Slow(t)
	const bytes, now = 100_000, 1000
	sent := map[string]bool{}
	skipped := []string{"flushall", "flushdb", "swapdb", "pfselftest"}
	covered := func() bool { return len(sent)+len(skipped) >= len(rows()) }
	for seed := uint64(0); seed < 300 || seed < 3000 && !covered(); seed++ { // commands without keys are rare
		space := cache.NewKeyspace(cache.Layout{Shards: 1, Owners: 1, Databases: Databases}).All()
		run := func(c Command) *cache.Call {
			call := c.Call(table(), space.Layout())
			call.Now = now
			space.Do(call)
			return call
		}
		run(Command{"set", "neighbour", "1"})
		tenant, empty := NewTenant(seed, "{own}", bytes), space.Used()
		for range 60 {
			batch, full := tenant.Next(now)
			for _, c := range batch {
				sent[run(c).Cmd.Name] = true
				require.LessOrEqual(t, space.Used()-empty, bytes, "seed %d: %v", seed, c)
			}
			if full {
				break
			}
		}
		run(tenant.Reset())
		require.Equal(t, `["neighbour"]`, decode(run(Command{"keys", "*"}).Reply).String(), "seed %d", seed)
	}
	var missing []string
	for _, r := range rows() {
		if !sent[r.Name] {
			missing = append(missing, r.Name)
		}
	}
	assert.ElementsMatch(t, skipped, missing)
}
