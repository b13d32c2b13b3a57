//go:build interop

package interop

import (
	"strconv"
	"strings"
	"testing"
)

// BenchmarkSearches compares searches for places and SORT with redis-server. The metrics are ratios: below 1, this program needs less.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench Searches -benchtime 1x
func BenchmarkSearches(b *testing.B) {
	const places = 100_000
	fill := func(r *rival) {
		r.fill(places, "GEOADD", "places", func(i int) []string { // a square of 10 by 10 degrees
			return []string{strconv.FormatFloat(float64(i*7919%places)/1e4, 'f', 6, 64), strconv.FormatFloat(40+float64(i)/1e4, 'f', 6, 64), "member:" + strconv.Itoa(i)}
		})
		r.fill(1000, "RPUSH", "numbers", func(i int) []string { return []string{strconv.Itoa(i * 7919 % 100_003)} })
		r.fill(1000, "RPUSH", "few", func(i int) []string { return []string{strconv.Itoa(i)} })
		r.dial().pipeline(1000, func(i int) string { return request("SET", "weight_"+strconv.Itoa(i), strconv.Itoa(i*7919%1009)) })
	}
	for _, line := range []string{
		"GEOADD places 5.5 45.5 member:7",
		"GEODIST places member:7 member:70000 km",
		"GEOSEARCH places FROMLONLAT 5.5 45.5 BYRADIUS 10 km ASC",
		"GEOSEARCH places FROMLONLAT 5.5 45.5 BYRADIUS 10 km WITHCOORD WITHDIST",
		"GEOSEARCH places FROMLONLAT 5.5 45.5 BYRADIUS 100 km ASC COUNT 10",
		"GEOSEARCH places FROMLONLAT 5.5 45.5 BYBOX 50 50 km",
		"SORT numbers",
		"SORT numbers ALPHA LIMIT 0 10",
		"SORT few BY weight_* GET weight_* LIMIT 0 10",
		"SORT few BY nosort GET weight_*",
	} {
		b.Run(line, func(b *testing.B) {
			compare(b, 800, func(r *rival) func(int) {
				fill(r)
				return r.flood(8, 10, request(strings.Fields(line)...), 1)
			})
		})
	}
}
