package config

import (
	"math"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheRuleForRAM(t *testing.T) {
	for _, tt := range []struct {
		settings  string
		cores     int
		mebibytes int64
	}{
		{"", 2, 0},
		{"--maxmemory 70%", 2, 0},
		{"--maxmemory 10mb", 2, 64},
		{"--maxmemory 32mb", 2, 92},
		{"--maxmemory 200mb", 2, 275},
		{"--maxmemory 200mb --compression yes", 32, 300},
		{"--maxmemory 200mb --appendonly yes", 2, 330},
		{"--maxmemory 200mb --replicated --compression yes", 32, 330},
		{"--maxmemory 200mb --cluster", 192, 370},
	} {
		c, err := Load(strings.Fields(tt.settings), nil, nil)
		require.NoError(t, err)
		assert.Equal(t, tt.mebibytes<<20, c.NeededRAM(tt.cores), tt.settings)
	}
	assert.Greater(t, (&Config{MaxMemory: math.MaxInt64, Cluster: true}).NeededRAM(2), int64(1<<60))
}

func TestTheChartFollowsTheRuleForRAM(t *testing.T) {
	template, err := os.ReadFile("../.deploy/chart/templates/_settings.tpl")
	require.NoError(t, err)
	formula := regexp.MustCompile(`div \(mul \(sub \$limit (\d+)\) 1000\) \(mul \$limit (\d+)\)`).FindSubmatch(template)
	require.NotNil(t, formula)
	base, _ := strconv.ParseInt(string(formula[1]), 10, 64)
	tenths, _ := strconv.ParseInt(string(formula[2]), 10, 64)
	for _, mebibytes := range []int64{256, 1024, 65536} {
		percent, container := (mebibytes-base)*1000/(mebibytes*tenths), mebibytes<<20
		c := Config{MaxMemory: container * percent / 100, Replicated: true, Compression: true}
		assert.LessOrEqual(t, c.NeededRAM(64), container)
		c.MaxMemory += container / 100
		assert.Greater(t, c.NeededRAM(64), container)
	}
}
