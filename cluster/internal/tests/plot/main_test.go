package main

import (
	"encoding/xml"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const output = `goos: linux
BenchmarkBreadth/standalone/mget-100-2 	       1	   9.5 cpu-us	   8.000 cpu/redis	   0.2 rate/redis
BenchmarkBreadth/standalone/get-2      	       1	   1.5 cpu-us	   0.5000 cpu/redis	   1.1 rate/redis
BenchmarkBreadth/standalone/all-2      	       1	   2.000 mean	   2.000 rows	   8.000 worst
BenchmarkBreadth/in-memory/get-2       	       1	   3.0 cpu-us	   1.000 cpu/redis	   1.0 rate/redis
PASS
`

func TestAChartHasEachWorkloadAndTheSummaryOfEachSetup(t *testing.T) {
	var svg strings.Builder
	require.NoError(t, run(strings.NewReader(output), &svg))
	type dot struct {
		X     int    `xml:"cx,attr"`
		Title string `xml:"title"`
	}
	var chart struct {
		Dots  []dot    `xml:"circle"`
		Texts []string `xml:"text"`
	}
	require.NoError(t, xml.Unmarshal([]byte(svg.String()), &chart))
	assert.Equal(t, []dot{{right, "mget-100: 8.00"}, {left, "get: 0.50"}, {228, "get: 1.00"}}, chart.Dots)
	assert.Subset(t, chart.Texts, []string{"standalone", "mean 2.00", "worst 8.00 (mget-100)", "in-memory"})
}

func TestAnIncompleteRunHasNoChart(t *testing.T) {
	for old, wrong := range map[string]string{"PASS": "FAIL", "0.5000": "NaN", "8.000": "+Inf", "Breadth": "Cost"} {
		assert.Error(t, run(strings.NewReader(strings.ReplaceAll(output, old, wrong)), io.Discard), wrong)
	}
}

const misses = `goos: linux
BenchmarkMisses/a/real/8MB-2  	1	70.0 %exact-lru	60.0 %lhd	71.0 %lru	68.0 %redis-lfu	80.0 %redis-lru	5.4 worth
BenchmarkMisses/a/real/32MB-2 	1	60.0 %exact-lru	52.5 %lhd	61.0 %lru	58.0 %redis-lfu	63.0 %redis-lru	4.3 worth
PASS
`

func TestAChartOfMissesHasTheHitRateOfEachPolicyAndSize(t *testing.T) {
	var svg strings.Builder
	require.NoError(t, run(strings.NewReader(misses), &svg))
	type dot struct {
		X     int    `xml:"cx,attr"`
		Y     int    `xml:"cy,attr"`
		Title string `xml:"title"`
	}
	var chart struct {
		Dots []dot `xml:"circle"`
	}
	require.NoError(t, xml.Unmarshal([]byte(svg.String()), &chart))
	assert.Equal(t, []dot{ // the axis runs from 20 % at y = 264 to 50 % at y = 44
		{left, 117, "Duva, allkeys-lhd, 8 MB: 40.0 %"}, {right, 62, "Duva, allkeys-lhd, 32 MB: 47.5 %"},
		{left, 176, "Redis 8.8, allkeys-lfu, 8 MB: 32.0 %"}, {right, 103, "Redis 8.8, allkeys-lfu, 32 MB: 42.0 %"},
		{left, 264, "Redis 8.8, allkeys-lru, 8 MB: 20.0 %"}, {right, 139, "Redis 8.8, allkeys-lru, 32 MB: 37.0 %"},
	}, chart.Dots)
}

func TestAChartOfMissesNeedsRedisAndOneWorkload(t *testing.T) {
	for old, wrong := range map[string]string{"PASS": "FAIL", "%redis-lfu": "%other", "a/real/32": "b/real/32"} {
		assert.Error(t, run(strings.NewReader(strings.ReplaceAll(misses, old, wrong)), io.Discard), wrong)
	}
}

func TestTheChartsOfTheManualShowTheirFigures(t *testing.T) {
	for _, name := range []string{"breadth", "misses"} {
		figures, err := os.ReadFile("../../../../.docs/" + name + ".txt")
		require.NoError(t, err)
		stored, err := os.ReadFile("../../../../.docs/" + name + ".svg")
		require.NoError(t, err)
		var svg strings.Builder
		require.NoError(t, run(strings.NewReader(string(figures)), &svg))
		assert.Equal(t, svg.String(), string(stored), "draw %s.svg again: see the comment of the package", name)
	}
}
