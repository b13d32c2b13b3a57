//go:build interop

package interop

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/redistest"
)

// writeArraysAndVectors runs each write command of the two types that the oracle has built in.
func writeArraysAndVectors(n *testNode, round int) {
	for _, line := range []string{
		"ARSET a % x 1.5 7", "ARMSET a 1000% y 5 z", "ARSEEK a 20%", "ARINSERT a p q", "ARRING ring 3 r% s%", "ARDEL a 5",
		"ARDELRANGE a 0 1", "COPY a b REPLACE",
		"VADD v VALUES 3 1 % 0.5 e% NOQUANT", "VADD v VALUES 3 % 1 1 gone NOQUANT", "VREM v gone", `VSETATTR v e% {"n":%}`,
	} {
		line = strings.ReplaceAll(line, "%", fmt.Sprint(round))
		require.NotEqual(n.t, byte('-'), n.ask(strings.Fields(line)...)[0], line)
	}
}

func assertSameArraysAndVectors(t *testing.T, want, got *testNode) {
	for _, line := range []string{
		"ARSCAN a 0 999999", "ARNEXT a", "ARSCAN b 0 999999", "ARLASTITEMS ring 3",
		"VRANGE v - +", "VGETATTR v e1", "VGETATTR v e2", "VSIM v VALUES 3 1 2.2 0.5 COUNT 2",
	} {
		assert.Equal(t, want.ask(strings.Fields(line)...), got.ask(strings.Fields(line)...), line)
	}
}

func TestImportCopiesArraysAndVectorSets(t *testing.T) {
	redis, n := startReplica(t, redistest.Redis(t)), startNode(t, "tcp")
	writeArraysAndVectors(redis.testNode, 1)
	require.Equal(t, "+OK\r\n", n.importFrom(redis.addr.String()))
	n.importing("state:following")
	writeArraysAndVectors(redis.testNode, 2)
	writeArraysAndVectors(redis.testNode, 3)
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "copied_at_the_end\r\n:0\r\n")
	assertSameArraysAndVectors(t, redis.testNode, n)
}

func TestAReplicaMirrorsArraysAndVectorSets(t *testing.T) {
	redis, n := startReplica(t, redistest.Redis(t)), startNode(t, "tcp")
	writeArraysAndVectors(n, 1)
	redis.replicaOf(n)
	redis.catchUp()
	writeArraysAndVectors(n, 2)
	writeArraysAndVectors(n, 3)
	n.ask("COPY", "v", "copy") // which Redis would refuse
	n.ask("RESTORE", "restored", "0", string(decoded(n.ask("DUMP", "v")).Text))
	n.ask(strings.Fields(`VADD v VALUES 3 1 2.2 0.5 e1 NOQUANT CAS SETATTR {"n":0}`)...) // an update
	redis.catchUp()
	assertSameArraysAndVectors(t, n, redis.testNode)
	assert.Equal(t, ":3\r\n:3\r\n", redis.ask("VCARD", "copy")+redis.ask("VCARD", "restored"))
	assert.Equal(t, "0", redis.infoField("stats", "unexpected_error_replies"))
}

func TestImportCopiesTimeSeriesWithTheirRules(t *testing.T) {
	source, n := startNode(t, "tcp", "--ts-compaction-policy", "sum:10m:0", "--cf-bucket-size", "4"), startNode(t, "tcp")
	run := func(n *testNode, line string) string { return n.ask(strings.Fields(line)...) }
	run(source, "TS.ADD early 1 1 LABELS a b")
	require.Equal(t, "+OK\r\n", n.importFrom(source.addr.String()))
	n.importing("state:following")
	run(n, "TS.ADD early 2 9") // makes the source's next write fail here, so that the series is copied again
	for _, line := range []string{
		"TS.ADD early 2 2", "TS.ADD late 1 1 LABELS a b", "TS.MADD late 2 5 none 1 1 late 11 1", "CF.ADD filter x",
	} {
		run(source, line)
	}
	require.Contains(t, run(n, "IMPORT FINISH 60000"), "copied_at_the_end\r\n:1\r\n")
	run(n, "TS.MADD early 25 1 late 25 1")
	assert.Equal(t, "*1\r\n*2\r\n:0\r\n+3\r\n", run(n, "TS.RANGE early_SUM_10 - +"))
	assert.Equal(t, "*2\r\n*2\r\n:0\r\n+6\r\n*2\r\n:10\r\n+1\r\n", run(n, "TS.RANGE late_SUM_10 - +"))
	assert.Equal(t, run(source, "CF.INFO filter"), run(n, "CF.INFO filter"))
}
