package main

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
)

// servers lists the lines in the hit rate chart.
var servers = []struct{ id, name, colour string }{
	{"duva-lhd", "Duva, LHD, compression", "#2563eb"},
	{"redis-lfu", "Redis 8.8, LFU", "#dc2626"}, {"redis-lru", "Redis 8.8, LRU", "#6b7280"},
}

// missesResult matches a line with a server, its hit rate and its resident memory.
var missesResult = regexp.MustCompile(`(?m)^BenchmarkResident/([\w-]+)/.*\s([\d.]+) %hits\s+([\d.]+) resident-MB`)

// drawMisses returns an SVG image that plots each server's hit rate against its memory.
func drawMisses(output string) (string, error) {
	const bottom, step = 264, 5 // step is the distance between the horizontal lines, in percentage points
	type run struct{ rate, size float64 }
	a, low, high, runs := axis{math.Inf(1), 0}, 100.0, 0.0, map[string][]run{}
	for _, line := range missesResult.FindAllStringSubmatch(output, -1) {
		rate, _ := strconv.ParseFloat(line[2], 64) // missesResult matches only numbers
		size, _ := strconv.ParseFloat(line[3], 64)
		runs[line[1]] = append(runs[line[1]], run{rate, size})
		a = axis{min(a.from, math.Floor(math.Log2(size))), max(a.to, math.Ceil(math.Log2(size)))}
		low, high = min(low, step*math.Floor(rate/step)), max(high, step*math.Floor(rate/step)+step)
	}
	y := func(rate float64) int { return bottom - int(math.Round((bottom-top)*(rate-low)/(high-low))) }

	svg := newImage(bottom+30, "Hit rate against resident memory (higher is better)")
	svg.ticks(a, bottom, " MB")
	for rate := low; rate <= high; rate += step {
		fmt.Fprintf(svg, "<path d='M%d %dH%d' stroke='#ddd'/>\n", left, y(rate), right)
		svg.text(left-14, y(rate)+4, "end", fmt.Sprint(rate, " %"))
	}
	for i, server := range servers {
		if len(runs[server.id]) < 2 {
			return "", errors.New("run the benchmark for all servers, with several sizes in -misses.mb")
		}
		var points strings.Builder
		for _, r := range runs[server.id] {
			fmt.Fprintf(&points, "%d,%d ", a.x(r.size), y(r.rate))
			fmt.Fprintf(svg, "<circle cx='%d' cy='%d' r='4' fill='%s'>", a.x(r.size), y(r.rate), server.colour)
			fmt.Fprintf(svg, "<title>%s, %.0f MB: %.1f %%</title></circle>\n", server.name, r.size, r.rate)
		}
		fmt.Fprintf(svg, "<polyline points='%s' fill='none' stroke-width='2' stroke='%s'/>\n", points.String(), server.colour)
		svg.bar(right+26, top+22*i, 12, 12, server.colour)
		svg.text(right+40, top+22*i+11, "start", server.name)
	}
	return svg.String() + "</svg>\n", nil
}
