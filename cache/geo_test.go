package cache

import (
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// placeCommand returns a command for places, which gather around a few spots. It does not use STOREDIST, because the last digits of the
// distances may differ from those in Redis.
func (r randomly) placeCommand(key func() string) []string {
	switch n := r.IntN(24); n {
	case 0, 1, 2, 3, 4:
		args := []string{"GEOADD", key()}
		for _, option := range []string{"NX", "XX", "ch"} {
			if r.IntN(8) == 0 {
				args = append(args, option)
			}
		}
		for range []int{1, 2, 3, 40}[r.IntN(4)] {
			args = append(append(args, r.place()...), r.placed())
		}
		return args
	case 5:
		return []string{"GEOPOS", key(), r.placed(), r.placed()}
	case 6:
		return []string{"GEOHASH", key(), r.placed(), r.placed()}
	case 7, 8:
		return append([]string{"GEODIST", key(), r.placed(), r.placed()}, [][]string{{}, {r.unit()}}[r.IntN(2)]...)
	case 9:
		return []string{"ZREM", key(), r.placed(), r.placed()}
	case 10:
		return []string{"ZRANGE", key(), "0", "-1", "WITHSCORES"}
	case 11:
		return r.sortedSetCommand(key)
	case 12, 13, 14, 15:
		args := append(append([]string{"GEORADIUS", key()}, r.place()...), r.length(), r.unit())
		if n > 13 {
			args = []string{"GEORADIUSBYMEMBER", key(), r.placed(), r.length(), r.unit()}
		}
		stores := r.IntN(3) == 0
		args = append(args, r.placeOptions(stores)...)
		if stores {
			args = append(args, "STORE", key())
		} else if r.IntN(3) == 0 {
			args[0] += "_RO"
		}
		return args
	case 16, 17:
		return append([]string{"GEOSEARCHSTORE", key(), key()}, append(r.area(), r.placeOptions(true)...)...)
	}
	args := append(r.area(), r.placeOptions(false)...)
	return append([]string{"GEOSEARCH", key()}, args...)
}

func (r randomly) placed() string { return "place:" + strconv.Itoa(r.IntN(150)) }

func (r randomly) unit() string {
	return []string{"m", "km", "ft", "mi", "KM", "m", "km", "ft", "mi", "yd"}[r.IntN(10-r.IntN(2))]
}

// length returns a length between a metre and half the length of the equator.
func (r randomly) length() string {
	if r.IntN(40) == 0 {
		return []string{"0", "-1", "x", "inf"}[r.IntN(4)]
	}
	return strconv.FormatFloat(math.Pow(10, r.Float64()*7.3), 'f', r.IntN(5), 64)
}

func (r randomly) place() []string {
	if r.IntN(60) == 0 {
		return []string{[]string{"180", "-180", "181", "x"}[r.IntN(4)], []string{"85.05112878", "-85.05112878", "90", "inf"}[r.IntN(4)]}
	}
	spot, spread := float64(r.IntN(20)), math.Pow(10, r.Float64()*7-6)
	if r.IntN(4) == 0 {
		spread = 0 // exactly there
	}
	digits := []int{2, 5, -1}[r.IntN(3)]
	return []string{strconv.FormatFloat(spot*17-165+spread*r.Float64(), 'f', digits, 64), strconv.FormatFloat(80-spot*7.3-spread*r.Float64(), 'f', digits, 64)}
}

func (r randomly) area() (args []string) {
	from := append([]string{"FROMLONLAT"}, r.place()...)
	if r.IntN(2) == 0 {
		from = []string{"frommember", r.placed()}
	}
	by := []string{"BYRADIUS", r.length(), r.unit()}
	if r.IntN(2) == 0 {
		by = []string{"bybox", r.length(), r.length(), r.unit()}
	}
	switch r.IntN(60) {
	case 0:
		return from
	case 1:
		return by
	case 2:
		return append(append(from, by...), "FROMLONLAT", "1", "1")
	case 3:
		return append(append(from, by...), "BYBOX", "1", "1", "m")
	}
	if r.IntN(3) == 0 {
		return append(by, from...)
	}
	return append(from, by...)
}

func (r randomly) placeOptions(stores bool) (args []string) {
	for _, option := range []string{"WITHDIST", "withhash", "WITHCOORD"} {
		if !stores && r.IntN(2) == 0 || r.IntN(60) == 0 {
			args = append(args, option)
		}
	}
	if r.IntN(2) == 0 {
		args = append(args, []string{"ASC", "desc"}[r.IntN(2)])
	}
	if r.IntN(2) == 0 {
		args = append(args, "COUNT", []string{"1", "2", "5", "30", "1000", "0"}[r.IntN(6-r.IntN(2))])
		if r.IntN(2) == 0 {
			args = append(args, "ANY")
		}
	}
	if r.IntN(60) == 0 {
		args = append(args, "any")
	}
	return args
}

// A search of an area with many places runs in slices, and its members then have memory of their own.
func TestLongSearchesAreJobs(t *testing.T) {
	simtest.Slow(t)
	tc := newTestClient(t)
	const places = 30_000
	for i := 0; i < places; i += 1000 {
		args := []string{"GEOADD", "{k}places"}
		for j := range 1000 {
			args = append(args, strconv.FormatFloat(float64(i+j)/1e4, 'f', 6, 64), "45", "member:"+strconv.Itoa(i+j))
		}
		tc.do(args...)
	}
	for _, line := range []string{
		"GEOSEARCH {k}places FROMLONLAT 1.5 45 BYRADIUS 1000 km ASC",
		"GEOSEARCH {k}places FROMLONLAT 1.5 45 BYRADIUS 50 km COUNT 20 DESC WITHDIST",
		"GEOSEARCHSTORE {k}near {k}places FROMMEMBER member:7 BYBOX 3000 3000 km STOREDIST",
		"GEORADIUS {k}places 1 45 500 km STORE {k}near",
	} {
		want, slices := tc.do(strings.Fields(line)...), 0
		assert.Equal(t, want, tc.slowly(func() { slices++ }, strings.Fields(line)...), line)
		assert.Greater(t, slices, 2, line)
	}
	assert.Equal(t, ":30000\r\n", tc.do("ZCARD", "{k}near"))
}

// TestReplicasStoreEqualResults runs the same commands in two keyspaces that keep their items in another order.
func TestReplicasStoreEqualResults(t *testing.T) {
	a, b := newTestClient(t), newTestClient(t)
	b.keys.layout.HashKey = [2]uint64{3, 4}
	r := randomly{rand.New(rand.NewPCG(1, 1))}
	key := func() string { return "key:" + strconv.Itoa(r.IntN(5)) }
	for n := range simtest.Rounds(6000) {
		args := r.placeCommand(key)
		if n%2 == 1 {
			args = r.sortCommand(key)
		}
		a.do(args...)
		b.do(args...)
	}
	assert.Equal(t, a.dumps(), b.dumps())
}
