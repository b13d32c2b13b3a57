package node_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

// onSeveralActors runs f on a server with several shard actors, with and without a log.
func onSeveralActors(t *testing.T, f func(t *testing.T, w *nodetest.World)) {
	o := nodetest.Options{Seeds: 4, Cores: 4, Sharing: true}
	nodetest.Run(t, o, f)
	o.Node = withSlowLog
	nodetest.Run(t, o, f)
}

// sumOf names the destination of the series raw0, raw1 and so on. With the same number in both names, the two keys would
// always share a shard actor, because their checksum is linear.
func sumOf(i int) string { return "sum" + strconv.Itoa(10+i*i) }

// Each client feeds a rule of its own in another way, and most destinations are on another actor than their source.
func TestRulesWorkAcrossShardActors(t *testing.T) {
	const samples = 12
	onSeveralActors(t, func(t *testing.T, w *nodetest.World) {
		ways := []func(source, at string) []string{
			func(source, at string) []string { return []string{"TS.ADD " + source + " " + at + " 1"} },
			func(source, at string) []string {
				return []string{"SET other" + at + " 1", "TS.MADD " + source + " " + at + " 1", "GET other"}
			},
			func(source, at string) []string {
				return []string{"MULTI", "TS.ADD " + source + " " + at + " 1", "EXEC"}
			},
			func(source, at string) []string {
				return []string{"EVAL return(redis.call('TS.ADD',KEYS[1],ARGV[1],1)) 1 " + source + " " + at}
			},
			func(source, at string) []string {
				moved := source + ":" + at
				return []string{"RENAME " + source + " " + moved, "TS.ADD " + moved + " " + at + " 1", "RENAME " + moved + " " + source}
			},
		}
		var clients []*nodetest.Pipeline
		for i := range 2 * len(ways) {
			source, destination := "raw"+strconv.Itoa(i), sumOf(i)
			lines := []string{"TS.CREATE " + source, "TS.CREATE " + destination + " LABELS kind sum",
				"TS.CREATERULE " + source + " " + destination + " AGGREGATION sum 5"}
			for at := range samples {
				lines = append(lines, ways[i/2](source, strconv.Itoa(at))...)
				lines = append(lines, "TS.GET "+destination+" LATEST", "EXISTS other")
			}
			var commands [][]string
			for _, line := range lines {
				commands = append(commands, strings.Fields(line))
			}
			clients = append(clients, []func(...[]string) *nodetest.Pipeline{w.Pipeline, w.PingPong}[i%2](commands...))
		}
		for i, c := range clients {
			replies := c.Wait()
			perSample := (len(replies) - 3) / samples
			for at := range samples {
				want := fmt.Sprintf("[:%d +%d]", at/5*5, at%5+1)
				require.Equal(t, want, replies[3+(at+1)*perSample-2], "client %d, sample %d", i, at)
			}
		}
		expectReplies(t, w.Direct(), `
			TS.MRANGE - + LATEST FILTER kind=sum GROUPBY kind REDUCE sum => [[:0 +50] [:5 +50] [:10 +20]]`)
	})
}

// Without rules, each shard actor would run its part of such a pipeline by itself.
func TestAPipelineOfOnlySamplesFollowsRules(t *testing.T) {
	const series = 8
	onSeveralActors(t, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		for i := range series {
			expectReplies(t, d, fmt.Sprintf("TS.CREATE raw%[1]d => +OK\nTS.CREATE %[2]s => +OK\n"+
				"TS.CREATERULE raw%[1]d %[2]s AGGREGATION sum 2 => +OK", i, sumOf(i)))
		}
		var adds [][]string
		for i := range 5 * series {
			adds = append(adds, []string{"TS.ADD", "raw" + strconv.Itoa(i%series), strconv.Itoa(i / series), "1"})
		}
		w.Pipeline(adds...).Wait()
		for i := range series {
			expectReplies(t, d, "TS.RANGE "+sumOf(i)+" - + => [[:0 +2] [:2 +2]]")
		}
	})
}

// The write to the source and the transaction may share a log entry.
func TestATransactionNeverMissesAChangeToAWatchedDestination(t *testing.T) {
	onSeveralActors(t, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		expectReplies(t, d, `
			TS.CREATE a => +OK
			TS.CREATE b => +OK
			TS.CREATERULE a b AGGREGATION sum 1 => +OK`)
		var adds, checks [][]string
		for i := range 25 {
			adds = append(adds, []string{"TS.ADD", "a", strconv.Itoa(i), "1"})
			checks = append(checks, []string{"WATCH", "b"}, []string{"TS.GET", "b"}, []string{"MULTI"},
				[]string{"TS.GET", "b"}, []string{"SET", "c", "1"}, []string{"EXEC"})
		}
		w.PingPong(adds...)
		for replies := range slices.Chunk(w.PingPong(checks...).Wait(), 6) {
			assert.Contains(t, []string{"nil", "[" + replies[1] + " +OK]"}, replies[5])
		}
	})
}

func TestAShortLabelQuerySeesAllShardActorsAtOneInstant(t *testing.T) {
	onSeveralActors(t, func(t *testing.T, w *nodetest.World) {
		expectReplies(t, w.Direct(), "TS.CREATE k0 LABELS a b => +OK")
		var renames [][]string
		for i := range 20 {
			renames = append(renames, []string{"RENAME", "k" + strconv.Itoa(i), "k" + strconv.Itoa(i+1)})
		}
		w.PingPong(renames...)
		for _, reply := range w.PingPong(slices.Repeat([][]string{{"TS.QUERYINDEX", "a=b"}}, 20)...).Wait() {
			assert.Regexp(t, `^\["k\d+"\]$`, reply)
		}
	})
}

func TestLabelQueriesRespectKeyPatternsEverywhere(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, _ bool) {
		expectReplies(t, w.Direct(), `
			ACL SETUSER app on nopass +@all ~open db=0,1 (+@all ~* db=2) => +OK
			SELECT 2 => +OK
			TS.ADD secret 1 1 LABELS a b => :1
			SELECT 1 => +OK
			TS.ADD open 1 1 LABELS a b => :1
			TS.ADD secret 1 1 LABELS a b => :1
			timeseries.REFRESHCLUSTER => +OK
			TS._PART 2 0 x 0 TS.QUERYINDEX a=b => -ERR only the server itself
			AUTH app x => +OK
			TS.QUERYINDEX a=b => ["open"]
			TS.MGET FILTER a=b => -NOPERM
			EVAL return(redis.call('TS.QUERYINDEX','a=b')) 0 => ["open"]
			EVAL_RO return(redis.call('TS.MGET','FILTER','a=b')) 0 => -NOPERM
			MULTI => +OK
			TS.QUERYINDEX a=b => +QUEUED
			SELECT 2 => +QUEUED
			TS.QUERYINDEX a=b => +QUEUED
			EXEC => [["open"] +OK ["secret"]]`)
	})
}

func TestLabelQueriesStayCompleteWhileShardsSplit(t *testing.T) {
	runSealer(t, 3, nil, func(t *testing.T, w *nodetest.World, c sealer) {
		d := w.Direct()
		for i := range 40 {
			require.Empty(t, d.Do("TS.ADD", strconv.Itoa(i), "1", "2", "LABELS", "a", "b").Err())
		}
		const rounds = 20
		queries := w.PingPong(slices.Repeat([][]string{strings.Fields("TS.MRANGE - + FILTER a=b GROUPBY a REDUCE sum")}, rounds)...)
		for _, shard := range []int{0, 2, 7} {
			w.RunFor(w.UpTo(3 * time.Millisecond))
			c.split(shard)
		}
		require.Equal(t, slices.Repeat([]string{`[["a=b" [] [[:1 +80]]]]`}, rounds), queries.Wait())
	})
}
