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

func TestTheChartOfTheManualShowsItsFigures(t *testing.T) {
	figures, err := os.ReadFile("../../../../.docs/breadth.txt")
	require.NoError(t, err)
	stored, err := os.ReadFile("../../../../.docs/breadth.svg")
	require.NoError(t, err)
	var svg strings.Builder
	require.NoError(t, run(strings.NewReader(string(figures)), &svg))
	assert.Equal(t, svg.String(), string(stored), "draw it again: see the comment of the package")
}
