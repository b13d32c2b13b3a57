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
BenchmarkResident/duva-lhd/4MB-2	1	40.0 %hits	8.0 resident-MB
BenchmarkResident/duva-lhd/16MB-2	1	47.5 %hits	32.0 resident-MB
BenchmarkResident/redis-lfu/4MB-2	1	32.0 %hits	8.0 resident-MB
BenchmarkResident/redis-lfu/16MB-2	1	42.0 %hits	32.0 resident-MB
BenchmarkResident/redis-lru/4MB-2	1	20.0 %hits	8.0 resident-MB
BenchmarkResident/redis-lru/16MB-2	1	37.0 %hits	32.0 resident-MB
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
		{left, 117, "Duva, LHD, compression, 8 MB: 40.0 %"}, {right, 62, "Duva, LHD, compression, 32 MB: 47.5 %"},
		{left, 176, "Redis 8.8, LFU, 8 MB: 32.0 %"}, {right, 103, "Redis 8.8, LFU, 32 MB: 42.0 %"},
		{left, 264, "Redis 8.8, LRU, 8 MB: 20.0 %"}, {right, 139, "Redis 8.8, LRU, 32 MB: 37.0 %"},
	}, chart.Dots)
}

func TestAChartOfMissesNeedsAllServersAndTwoSizes(t *testing.T) {
	for old, wrong := range map[string]string{"PASS": "FAIL", "redis-lfu": "other", "lhd/4MB": "lru/4MB"} {
		assert.Error(t, run(strings.NewReader(strings.ReplaceAll(misses, old, wrong)), io.Discard), wrong)
	}
}

func TestTheChartsOfTheManualShowTheirFigures(t *testing.T) {
	for _, name := range []string{"breadth", "misses"} {
		figures, err := os.ReadFile("../../../.docs/" + name + ".txt")
		require.NoError(t, err)
		stored, err := os.ReadFile("../../../.docs/" + name + ".svg")
		require.NoError(t, err)
		var svg strings.Builder
		require.NoError(t, run(strings.NewReader(string(figures)), &svg))
		assert.Equal(t, svg.String(), string(stored), "draw %s.svg again: see the comment of the package", name)
	}
}
