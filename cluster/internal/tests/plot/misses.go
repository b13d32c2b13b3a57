package main

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
)

// policies are the lines of the chart of hit rates, in the order of the groups of missesResult.
var policies = []struct{ name, colour string }{
	{"Duva, allkeys-lhd", "#2563eb"}, {"Redis 8.8, allkeys-lfu", "#dc2626"}, {"Redis 8.8, allkeys-lru", "#6b7280"},
}

// missesResult matches a line with a workload, the memory in MB, and the percentage of misses of each policy.
var missesResult = regexp.MustCompile(
	`(?m)^BenchmarkMisses/([\w./-]+)/(\d+)MB.*\s([\d.]+) %lhd.*\s([\d.]+) %redis-lfu.*\s([\d.]+) %redis-lru`)

// drawMisses returns an SVG image with the hit rate of each policy against the memory.
func drawMisses(output string) (string, error) {
	lines := missesResult.FindAllStringSubmatch(output, -1)
	if len(lines) < 2 || lines[0][1] != lines[len(lines)-1][1] {
		return "", errors.New("run the benchmark with REDIS8, one workload, and several sizes in -misses.mb")
	}
	const bottom, step = 264, 5 // step is the distance between the horizontal lines, in percentage points
	a, low, high := axis{math.Inf(1), 0}, 100.0, 0.0
	sizes, hits := []float64{}, make([][]float64, len(policies))
	for _, line := range lines {
		size, _ := strconv.ParseFloat(line[2], 64) // missesResult admits only numbers
		sizes = append(sizes, size)
		a = axis{min(a.from, math.Floor(math.Log2(size))), max(a.to, math.Ceil(math.Log2(size)))}
		for i := range policies {
			misses, _ := strconv.ParseFloat(line[3+i], 64)
			rate := 100 - misses
			hits[i] = append(hits[i], rate)
			low, high = min(low, step*math.Floor(rate/step)), max(high, step*math.Floor(rate/step)+step)
		}
	}
	y := func(rate float64) int { return bottom - int(math.Round((bottom-top)*(rate-low)/(high-low))) }

	svg := newImage(bottom+30, "Hit rate against memory (higher is better)")
	svg.ticks(a, bottom, " MB")
	for rate := low; rate <= high; rate += step {
		fmt.Fprintf(svg, "<path d='M%d %dH%d' stroke='#ddd'/>\n", left, y(rate), right)
		svg.text(left-14, y(rate)+4, "end", fmt.Sprint(rate, " %"))
	}
	for i, policy := range policies {
		points := ""
		for j, size := range sizes {
			points += fmt.Sprintf("%d,%d ", a.x(size), y(hits[i][j]))
			fmt.Fprintf(svg, "<circle cx='%d' cy='%d' r='4' fill='%s'>", a.x(size), y(hits[i][j]), policy.colour)
			fmt.Fprintf(svg, "<title>%s, %v MB: %.1f %%</title></circle>\n", policy.name, size, hits[i][j])
		}
		fmt.Fprintf(svg, "<polyline points='%s' fill='none' stroke-width='2' stroke='%s'/>\n", points, policy.colour)
		svg.bar(right+26, top+22*i, 12, 12, policy.colour)
		svg.text(right+40, top+22*i+11, "start", policy.name)
	}
	return svg.String() + "</svg>\n", nil
}
