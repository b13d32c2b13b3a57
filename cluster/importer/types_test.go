package importer

import (
	"bytes"
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
	"duva/resp"
)

const allTypes = "ARSET array 7 x; VADD vectors VALUES 2 1 0 a; CF.ADD cuckoo a; CMS.INITBYDIM cms 10 2; " +
	"CMS.INCRBY cms a 3; TOPK.RESERVE topk 2; TOPK.ADD topk a; TDIGEST.CREATE digest; TDIGEST.ADD digest 1 2; " +
	"TS.CREATE raw; TS.CREATE sums; TS.CREATERULE raw sums AGGREGATION sum 10; TS.MADD raw 1 1 raw 11 2 raw 12 3"

// replayOf runs the lines of an append-only file at the time 5000.
func replayOf(t *testing.T, lines string) *Replay {
	r, file := NewReplay(16, [2]uint64{1, 2}, 5000), appendOnly(lines)
	_, err := r.Read(bytes.NewReader(file), int64(len(file)))
	require.NoError(t, err)
	return r
}

func dumpOfLines(t *testing.T, lines string) []byte {
	var dump bytes.Buffer
	_, err := replayOf(t, lines).WriteDump(&dump, rdb.Header{})
	require.NoError(t, err)
	return dump.Bytes()
}

func (r *Replay) query(line string) resp.Value {
	return r.do(0, r.table.Find(words(line)), words(line), r.now)
}

// flat returns the strings and numbers in a reply.
func flat(v resp.Value) string {
	parts := []string{string(v.Text)}
	if v.Text == nil && v.List == nil {
		parts[0] = strconv.FormatInt(v.Int, 10)
	}
	for _, element := range v.List {
		parts = append(parts, flat(element))
	}
	return strings.TrimSpace(strings.Join(parts, " "))
}

func TestAllTypesGetFromAnAppendOnlyFileThroughADump(t *testing.T) {
	dump, here := dumpOfLines(t, allTypes), NewReplay(16, [2]uint64{3, 4}, 5000)
	_, err := here.Read(bytes.NewReader(dump), int64(len(dump)))
	require.NoError(t, err)
	here.query("TS.ADD raw 21 1")
	for line, want := range map[string]string{
		"ARGET array 7": "x", "VCARD vectors": "1", "CF.COUNT cuckoo a": "1", "CMS.QUERY cms a": "3",
		"TOPK.LIST topk": "a", "TDIGEST.MAX digest": "2", "TS.RANGE sums - +": "0 1 10 5",
	} {
		assert.Equal(t, want, flat(here.query(line)), line)
	}
}

func lossesOf(t *testing.T, dump []byte, to Target) (keys int64, lost []*rdb.Loss) {
	keys, _, err := CheckLosses(bytes.NewReader(dump), int64(len(dump)), to, func(int, []byte) error { return nil },
		func(l *rdb.Loss) error {
			lost = append(lost, l)
			return nil
		})
	require.NoError(t, err)
	return keys, lost
}

func TestAClusterAtLevel12ReportsTheNewTypesAsLosses(t *testing.T) {
	old := Target{Layout: layout, Level: 12, SkipUnknown: true}
	dump := dumpOfLines(t, allTypes+"; BF.ADD bloom a")
	keys, lost := lossesOf(t, dump, old)
	assert.EqualValues(t, 1, keys)
	require.Len(t, lost, 8)
	for _, loss := range lost {
		assert.ErrorContains(t, loss.Refusal(false), "send CLUSTER LEVEL 13")
	}
	d := NewDump(bytes.NewReader(dump), int64(len(dump)), false).For(old)
	_, args, err := d.Next()
	require.NoError(t, err)
	assert.Equal(t, "bloom", string(args[1]))
	_, _, err = d.Next()
	assert.Equal(t, io.EOF, err)

	p := NewPlan(commands, old)
	jobs, err := p.Add(words("TS.INCRBY s 1"), nil)
	require.NoError(t, err)
	assert.Empty(t, jobs)
	assert.Empty(t, p.Aside())
	assert.Equal(t, "ts.incrby (needs CLUSTER LEVEL 13 before the import) 1", p.Left())
}

func TestAShardedClusterReportsRulesAcrossSlots(t *testing.T) {
	dump := dumpOfLines(t, allTypes+"; TS.CREATE {a}1; TS.CREATE {a}2; TS.CREATERULE {a}1 {a}2 AGGREGATION sum 10")
	_, lost := lossesOf(t, dump, alone)
	assert.Empty(t, lost)
	_, lost = lossesOf(t, dump, member)
	require.Len(t, lost, 1)
	assert.Contains(t, lost[0].String(), `the compaction rule from "raw" to "sums"`)

	p := NewPlan(commands, member)
	jobs, err := p.Add(words("TS.CREATERULE raw sums AGGREGATION sum 10"), nil)
	require.NoError(t, err)
	assert.Contains(t, p.Left(), "different slots")
	jobs, err = p.Add(words("TS.MADD raw 1 2 sums 3 4"), jobs)
	require.NoError(t, err)
	assert.Equal(t, []string{"0 TS.ADD raw 1 2", "0 TS.ADD sums 3 4"}, show(jobs))
}

func TestKeysThatTheStreamDescribesIncompletelyAreCopied(t *testing.T) {
	p := NewPlan(commands, alone)
	add := func(lines ...string) {
		for _, line := range lines {
			_, err := p.Add(words(line), nil)
			require.NoError(t, err)
		}
	}
	add("TS.INCRBY a 1", "TS.DECRBY b 1 TIMESTAMP *", "TS.INCRBY exact 1 TIMESTAMP 5")
	p.CatchUp()
	add("TS.INCRBY prompt 1", "CF.LOADCHUNK c 1 header")
	assert.Equal(t, []Key{{0, "a"}, {0, "b"}, {0, "c"}}, p.Aside())
}

func TestAnAppendOnlyFileWarnsOfWhatRedisOmits(t *testing.T) {
	assert.Empty(t, replayOf(t, "TS.INCRBY s 1 TIMESTAMP 7").Warnings())
	r := replayOf(t, "TS.ADD s 9 1; TS.INCRBY s 1; VADD v VALUES 1 1 a")
	assert.Equal(t, "5000 2", flat(r.query("TS.GET s")))
	r.query("CF.ADD c a")
	header := r.query("CF.SCANDUMP c 0").List[1].Text
	require.NoError(t, r.run(0, append(words("CF.LOADCHUNK d 1"), header)))
	assert.Regexp(t, "VADD.*TS.INCRBY.*1 cuckoo filters", strings.Join(r.Warnings(), " "))
}

func TestRecreatedRulesContinueTheirOpenBucket(t *testing.T) {
	source, here := replayOf(t, allTypes), replayOf(t, "PING")
	for _, key := range []string{"raw", "sums"} {
		require.NoError(t, here.run(0, append(words("RESTORE "+key+" 0"), source.query("DUMP "+key).Text)))
	}
	assert.Equal(t, "raw", ParseLinks(source.query("TS.INFO sums")).Source)
	for _, args := range ParseLinks(source.query("TS.INFO raw")).Commands([]byte("raw"), alone) {
		require.NoError(t, here.run(0, args))
	}
	here.query("TS.ADD raw 21 1")
	assert.Equal(t, "0 1 10 5", flat(here.query("TS.RANGE sums - +")))
	assert.Equal(t, "1 1 11 2 12 3 21 1", flat(here.query("TS.RANGE raw - +")))
}
