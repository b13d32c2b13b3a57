package cache

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/typeconfig"
)

// The keys a, b and c have different slots, and in a testClient also different owners.
const ruleFromAToB = "TS.CREATE a; TS.CREATE b; TS.CREATERULE a b AGGREGATION sum 10; TS.ADD a 1 5"

func (tc *testClient) setCompactionPolicy(text string) {
	settings := *typeconfig.Defaults()
	var err error
	settings.Series.Compactions, err = typeconfig.ParseCompactions(text)
	require.NoError(tc.t, err)
	tc.all.SetTypeSettings(&settings)
}

func (tc *testClient) followsLinks(command string) bool {
	return tc.all.FollowsLinks(tc.batch(strings.Fields(command)...).First)
}

func TestOnlyCallsOnLinkedKeysFollowLinks(t *testing.T) {
	tc := newTestClient(t)
	assert.False(t, tc.followsLinks("TS.ADD a 1 1"))
	assert.True(t, tc.followsLinks("TS.CREATERULE a b AGGREGATION sum 10"))
	tc.mustDo(ruleFromAToB + "; TS.CREATE c; SET text 1")
	check := func(tc *testClient) {
		for command, want := range map[string]bool{
			"TS.ADD a 20 1": true, "TS.GET b LATEST": true, "TS.MADD c 1 1 a 20 1": true, "RENAME b d": true,
			"TS.ADD c 20 1": false, "RENAME c d": false, "DEL a": false, "SET a 1": false,
		} {
			assert.Equal(t, want, tc.followsLinks(command), command)
		}
	}
	check(tc)
	check(tc.throughCut())

	for key, want := range map[string]bool{"a": true, "text": false} {
		restore := tc.batch("RESTORE", "d", "0", string(tc.decoded("DUMP "+key).Text))
		assert.Equal(t, want, tc.all.FollowsLinks(restore.First), key)
	}
	tc.mustDo("RENAME a d")
	assert.True(t, tc.followsLinks("TS.ADD d 20 1"))
	tc.mustDo("FLUSHALL")
	assert.False(t, tc.followsLinks("TS.ADD d 20 1"))

	tc.setCompactionPolicy("max:10m:0")
	assert.True(t, tc.followsLinks("TS.ADD new 1 1"))
	tc.mustDo("TS.ADD new 1 1")
	tc.setCompactionPolicy("")
	assert.True(t, tc.followsLinks("TS.ADD new 20 1"))
	assert.True(t, tc.followsLinks("TS.GET new_MAX_10 LATEST"))
}

func TestRenameUpdatesOnlyTheValidLinks(t *testing.T) {
	for _, tt := range []struct{ commands, source, destination, want string }{
		{"RENAME a c", "c", "b", "[[:0 +5]]"},
		{"RENAMENX b c", "a", "c", "[[:0 +5]]"},
		{"RENAME a c; RENAME b a; RENAME c b", "b", "a", "[[:0 +5]]"},
		{"RENAME a a", "a", "b", "[[:0 +5]]"},
		{"RENAME a b", "b", "b", "[[:1 +5] [:10 +1]]"},
		{"COPY a c", "c", "b", "[]"},
		{"DEL b; TS.CREATE b; RENAME a c", "c", "b", "[]"},
	} {
		tc := newTestClient(t)
		tc.mustDo(ruleFromAToB + ";" + tt.commands + "; TS.ADD " + tt.source + " 10 1")
		assert.Equal(t, tt.want, tc.decoded("TS.RANGE "+tt.destination+" - +").String(), tt.commands)
	}
}

func TestASplitEndsOnlyTheRulesAcrossSlots(t *testing.T) {
	tc := newSplitClient(t, 1)
	tc.mustDo(strings.NewReplacer(" a", " {x}a", " b", " {x}b").Replace(ruleFromAToB))
	var check RuleCheck
	_, _, found := check.Step(tc.all, tc.now)
	assert.False(t, found)

	tc.mustDo(ruleFromAToB)
	source, destination, _ := check.Step(tc.all, tc.now)
	assert.Equal(t, "a b", string(source)+" "+string(destination))

	splitNow(tc.all, 0)
	tc.mustDo("TS.ADD a 10 1; TS.ADD {x}a 10 1")
	assert.Equal(t, "[]", tc.decoded("TS.RANGE b - + LATEST").String())
	assert.Equal(t, "[[:0 +5]]", tc.decoded("TS.RANGE {x}b - +").String())
}

// Redis 8.8 keeps such a rule too, but its LATEST finds no open bucket outside database 0.
func TestARuleAndItsOpenBucketMoveToAnotherDatabase(t *testing.T) {
	for _, commands := range []string{"MOVE a 1; MOVE b 1", "SWAPDB 0 1"} {
		tc := newTestClient(t)
		tc.mustDo(ruleFromAToB + "; TS.ALTER b LABELS x y;" + commands)
		tc.db = 1
		tc.mustDo("TS.ADD a 10 1")
		assert.Equal(t, "[[:0 +5] [:10 +1]]", tc.decoded("TS.RANGE b - + LATEST").String(), commands)
		assert.Equal(t, `[["b" [] [:10 +1]]]`, tc.decoded("TS.MGET LATEST FILTER x=y").String(), commands)
	}
}

func TestACutKeepsTheOldDestination(t *testing.T) {
	tc := newTestClient(t)
	tc.mustDo(ruleFromAToB)
	cut := tc.all.Cut()
	tc.mustDo("TS.ADD a 10 1; RENAME a c")
	loaded := tc.loadedFrom(cut)
	assert.Equal(t, "[]", loaded.decoded("TS.RANGE b - +").String())
	b := loaded.all.layout.Key([]byte("b"))
	assert.Equal(t, [][]byte{[]byte("a")}, loaded.all.locate(0, &b).linkedNames())
}

func TestAWriteToADestinationCountsAsAUse(t *testing.T) {
	tc := newTestClient(t)
	tc.mustDo(ruleFromAToB)
	tc.now += 100_000
	require.Equal(t, ":100", tc.decoded("OBJECT IDLETIME b").String())
	tc.mustDo("TS.ADD a 10 1")
	assert.Equal(t, ":0", tc.decoded("OBJECT IDLETIME b").String())
}

func TestARedisReplicaReceivesTheKeysOfTheCompactionPolicy(t *testing.T) {
	tc, sink := newTappedClient(t)
	tc.setCompactionPolicy("max:10m:0")
	tc.mustDo("TS.ADD a 1 5")
	sent := sink.take()
	assert.Contains(t, sent, "RESTORE a 0 ... REPLACE")
	assert.Contains(t, sent, "RESTORE a_MAX_10 0 ... REPLACE")

	tc.mustDo("TS.ADD a 10 1")
	assert.NotContains(t, sink.take(), "a_MAX_10", "the replica computes the destination itself")
}

func TestAnOriginReceivesTheDestinationOfARule(t *testing.T) {
	tc := newTestClient(t)
	tc.mustDo(strings.ReplaceAll(ruleFromAToB, " b", " recorded"))
	var w writesOf
	tc.all.Record(&w)
	tc.mustDo("TS.ADD a 2 1")
	assert.Empty(t, w.all)
	tc.mustDo("TS.ADD a 10 1")
	assert.Equal(t, []string{"recorded [] as before"}, w.all)
}

func TestADraftRefusesRules(t *testing.T) {
	tc := newTestClient(t)
	tc.mustDo(ruleFromAToB + "; TS.CREATE c; TS.CREATE d")
	for command, want := range map[string]string{
		"TS.CREATERULE c d AGGREGATION sum 10": "-" + errDraftLinks + "\r\n",
		"TS.ADD a 10 1":                        "-" + errDraftLinks + "\r\n",
		"TS.ADD c 10 1":                        ":10\r\n",
	} {
		b, d := tc.batch(strings.Fields(command)...), NewDraft(tc.keys.layout)
		b.First.Reply = &b.Reply
		for i := range b.First.Keys {
			d.Take(tc.all, &b.First.Keys[i], tc.now)
		}
		reply, _, _, _ := d.Run(b.First, tc.all)
		assert.Equal(t, want, string(reply), command)
	}
}
