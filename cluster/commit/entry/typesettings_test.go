package entry

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache/typeconfig"
)

var changedSettings = &typeconfig.Settings{
	Bloom:  typeconfig.Bloom{Rate: 0.001, Capacity: 7},
	Cuckoo: typeconfig.Cuckoo{InitialSize: 64, BucketSize: 4, MaxIterations: 9, MaxExpansions: 3},
	Series: typeconfig.Series{
		Retention: 5, ChunkBytes: 48, Duplicates: "last", IgnoreTime: 3, IgnoreValue: 1e-9,
		Compactions: typeconfig.Compactions{{Aggregator: "avg", Bucket: 60_000, Alignment: 5}},
	},
}

func TestAHeaderCarriesTheSettingsOfTypes(t *testing.T) {
	onlySeries := *typeconfig.Defaults()
	onlySeries.Series.Retention = 1
	for _, settings := range []*typeconfig.Settings{nil, changedSettings, &onlySeries} {
		want := Header{Level: typeSettingsLevel, Full: true, Types: settings}
		got, rest := cutHeader(want.encoded())
		assert.Equal(t, want, got)
		assert.Empty(t, rest)
	}
}

func TestAHeaderOfLevel12HasOnlyTheSettingsOfBloomFilters(t *testing.T) {
	encoded := Header{Level: 12, Types: changedSettings}.encoded()
	assert.Equal(t, "*5 $5 level $2 12 $5 bloom $5 0.001 $1 7", string(bytes.Join(bytes.Fields(encoded), []byte(" "))))

	for _, text := range []string{
		"level 12 cuckoo 64 4 9 0 3", "level 13 cuckoo 64 0 9 0 3", "level 13 cuckoo 64", "level 13 bloom 1 7",
		"level 13 series 5 48 other 3 0 ;", "level 13 series 5 48 last 3 nan ;", "level 13 series 5 48 last 3 0 avg",
	} {
		_, ok := parseHeader(words(text))
		assert.False(t, ok, text)
	}
}
