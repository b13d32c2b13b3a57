//go:build interop

package cache

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp/redistest"
)

func startValkey(t testing.TB) *redisServer { return &redisServer{t, redistest.StartValkey(t)} }

// TestRepliesAgreeWithValkey compares the commands and options that Redis lacks.
func TestRepliesAgreeWithValkey(t *testing.T) {
	valkey, ours := startValkey(t), newTestClient(t)
	r := randomly{rand.New(rand.NewPCG(*interopSeed, 9))}
	key := func() string { return "key:" + strconv.Itoa(r.IntN(3)) }
	for n := range *interopCommands / 2 {
		if n%500 == 0 {
			ours.proto = int8(2 + n/500%2)
			valkey.do("HELLO", strconv.Itoa(int(ours.proto)))
		}
		var args []string
		switch text := strconv.Itoa(r.IntN(4) * 999); r.IntN(8) {
		case 0:
			args = []string{"SET", key(), text}
		case 1:
			args = []string{"DELIFEQ", key(), text}
		case 2:
			args = []string{"BITCOUNT", key(), r.number()}
		case 3:
			args = []string{"GEOADD", "places", r.degrees(), r.degrees(), r.placed()}
		case 4:
			args = append([]string{"GEOSEARCHSTORE", key(), "places"}, r.polygon()...)
		case 5:
			args = [][]string{{"ZRANGE", key(), "0", "-1", "WITHSCORES"}, {"ZSCAN", key(), "0", "NOSCORES", "MATCH", "*7", "COUNT", "1000"}}[r.IntN(2)]
		default:
			args = append(append([]string{"GEOSEARCH", "places"}, r.polygon()...), "WITHDIST", "WITHHASH", []string{"ASC", "DESC"}[r.IntN(2)])
		}
		require.Equal(t, valkey.do(args...), ours.do(args...), "%q", args)
	}
}

// degrees returns a longitude or latitude in a region where the search of Valkey finds all places of a polygon.
func (r randomly) degrees() string { return strconv.FormatFloat(20*r.Float64()-5, 'f', 4, 64) }

// polygon returns the option BYPOLYGON, which is seldom wrong. The edges may cross each other.
func (r randomly) polygon() []string {
	n := 3 + r.IntN(5)
	args := []string{"BYPOLYGON", strconv.Itoa(n)}
	for range 2 * n {
		args = append(args, r.degrees())
	}
	if r.IntN(10) == 0 {
		args[1+r.IntN(2*n)] = []string{"x", "2", "-1", "200", "4294967296", ""}[r.IntN(6)]
	}
	return args
}

// TestDigestsAgreeWithRedis covers each range of lengths of XXH3, and its rounds.
func TestDigestsAgreeWithRedis(t *testing.T) {
	redis, ours := startRedis(t), newTestClient(t)
	text := make([]byte, 3200)
	rand.NewChaCha8([32]byte{}).Read(text)
	for n := range text {
		calls := [][]string{{"SET", "k", string(text[:n])}, {"DIGEST", "k"}}
		require.Equal(t, redis.pipeline(calls), ours.pipeline(calls), "%d bytes", n)
	}
}
