package timeseries

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache/module"
)

// script runs lines of the form "COMMAND -> part of its reply". Other lines must not fail.
func (s *server) script(text string) {
	s.t.Helper()
	for line := range strings.Lines(strings.TrimSpace(text)) {
		if command, want, ok := strings.Cut(strings.TrimSpace(line), " -> "); ok {
			assert.Contains(s.t, s.do("%s", command)+" .", want, command)
		} else {
			s.must("%s", command)
		}
	}
}

// A reply ends with " .".
var scripts = map[string]string{
	"notation": `
		ADD k 1 0.5; MADD k 2 -0 k 3 1e22 k 4 9007199254740993 k 5 -12.250 k 6 nan k 7 0.00125 k 8 1e15
		RANGE k - + -> :1 +5E-1 *2 :2 +-0 *2 :3 +1E22 *2 :4 +9007199254740992 *2 :5 +-12.25 *2 :6 +NaN *2 :7 +1.25E-3 *2 :8 +1000000000000000 .
		MADD k 9 inf k 9 0x10 k 9 1e400 -> invalid value -ERR TSDB: invalid value -ERR TSDB: invalid value .`,
	"duplicates": `
		ADD k 1 5
		ADD k 1 6 -> -ERR TSDB: Error at upsert
		ADD k 1 7 ON_DUPLICATE FIRST; ADD k 1 9 ON_DUPLICATE MIN; ADD k 1 6 ON_DUPLICATE MAX; ADD k 1 4 ON_DUPLICATE SUM
		ADD k 1 nan ON_DUPLICATE SUM -> -ERR TSDB: Error at upsert
		ADD k 1 nan ON_DUPLICATE LAST; DECRBY k 3 TIMESTAMP 1
		GET k -> *2 :1 +7 .
		INCRBY k 1 TIMESTAMP 0 -> must be equal to or higher
		INCRBY new 1 TIMESTAMP -5 -> must be a nonnegative integer
		GET new -> the key does not exist`,
	"hints": `
		CREATE k RETENTION 1d -> Couldn't parse RETENTION; give a whole number of milliseconds
		ADD k 1 1
		RANGE k - + AGGREGATION avg 1m -> Couldn't parse AGGREGATION; give an aggregator and a whole number of milliseconds
		RANGE k - + AGGREGATION mean 5 -> Unknown aggregation type`,
	"IGNORE": `
		ADD k 10 5 DUPLICATE_POLICY LAST IGNORE 10 0.5
		MADD k 20 5.5 k 21 5 k 22 6 k 15 6 k 23 nan -> *5 :10 :21 :22 :15 :23 .`,
	"options in any order": `
		ADD labels 1 1 LABELS retention 7 COMPRESSED no IGNORE 3 4 ON_DUPLICATE SUM RETENTION 5
		INFO labels -> +retentionTime :5
		INFO labels -> +labels *2 *2 $9 retention $1 7 *2 $10 COMPRESSED $2 no +sourceKey $-1 +rules *0 +ignoreMaxTimeDiff :3
		ADD labels 1 2 CHUNK_SIZE 1 LABELS a b ON_DUPLICATE SUM
		GET labels -> +3 .
		CREATE k LABELS odd -> Couldn't parse LABELS
		CREATE k RETAIN 5 -> unknown option 'RETAIN'
		RANGE labels - + LIMIT 5 -> unknown option 'LIMIT'`,
	"hidden samples never return": `
		ADD k 1 1 RETENTION 10; ADD k 15 2; ADD k 20 3
		ADD k 9 1 -> older than retention
		DEL k 20 20 -> :1 .
		ADD k 40 4; ALTER k RETENTION 0
		RANGE k - + -> *1 *2 :40 +4 .`,
	"large values": `
		ADD k 1 1.1e308; ADD k 2 1.3e308; MADD k 11 1000000001 k 12 1000000002
		RANGE k 0 9 AGGREGATION avg,sum 10 -> +1.2E308 +Infinity .
		RANGE k 10 + AGGREGATION var.p 10 -> +2.5E-1 .`,
	"the end of time": `
		ADD k 0 1; ADD k 9223372036854775807 3
		RANGE k - + AGGREGATION count 9223372036854775807 BUCKETTIMESTAMP + -> *2 *2 :9223372036854775807 +1 *2 :9223372036854775807 +1 .
		RANGE k - + AGGREGATION sum 1 EMPTY -> more than 1000000 buckets
		RANGE k - + AGGREGATION sum 1 EMPTY COUNT 2 -> *2 *2 :0 +1 *2 :1 +0 .
		REVRANGE k - + AGGREGATION last 1 EMPTY COUNT 2 -> *2 *2 :9223372036854775807 +3 *2 :9223372036854775806 +1 .`,
	"rules form no chains": `
		CREATE a; CREATE b; CREATE c; CREATERULE a b AGGREGATION max 10
		CREATERULE b c AGGREGATION sum 5 -> the source key already has a source rule
		CREATERULE c a AGGREGATION sum 5 -> the destination key already has a dst rule
		CREATERULE c b AGGREGATION sum 5 -> the destination key already has a src rule
		ADD a 1 nan
		GET b LATEST -> *0 .
		DELETERULE a b; CREATERULE b c AGGREGATION sum 5
		DELETERULE a b -> compaction rule does not exist`,
	"late samples keep what has expired": `
		CREATE a RETENTION 10; CREATE sum; CREATE avg; CREATERULE a sum AGGREGATION sum 100; CREATERULE a avg AGGREGATION avg 100
		MADD a 1 100 a 95 10 a 94 2; ADD a 94 10 ON_DUPLICATE LAST
		GET avg LATEST -> :0 +40 .
		MADD a 101 1 a 99 5
		RANGE sum - + -> *1 *2 :0 +125 .
		RANGE avg - + -> *1 *2 :0 +40 .
		DEL a 99 99 -> beyond the series retention period
		DEL a 101 101 -> :1 .`,
}

func TestCommands(t *testing.T) {
	for name, text := range scripts {
		t.Run(name, func(t *testing.T) { newServer(t).script(text) })
	}
}

func TestDoublesInRESP3(t *testing.T) {
	s := newServer(t)
	s.Proto = 3
	s.script(`
		ADD k 1 0.5; MADD k 2 -12.25 k 3 1e17 k 4 1e22 k 5 nan
		RANGE k - + -> :1 ,0.5 *2 :2 ,-12.25 *2 :3 ,100000000000000000 *2 :4 ,1e+22 *2 :5 ,nan .`)
}

func TestAWriteDropsAnInvalidRule(t *testing.T) {
	s := newServer(t)
	s.must("CREATE a; CREATE b; CREATERULE a b AGGREGATION sum 10; ADD a 1 1")
	s.value("b").Delete()
	s.script(`
		CREATE b
		INFO a -> +rules *0`)
	assert.True(t, Open(s.value("a").Map()).HasLinks(), "reads don't write")
	s.script(`
		ADD a 10 1
		RANGE b - + LATEST -> *0 .`)
	assert.False(t, Open(s.value("a").Map()).HasLinks())
}

func TestCompactionPolicy(t *testing.T) {
	s, settings := newServer(t), *module.DefaultSettings()
	settings.Series.Compactions = []module.Compaction{
		{Aggregator: "max", Bucket: 10, Retention: 500}, {Aggregator: "avg", Bucket: 20, Alignment: 5}, {Aggregator: "min", Bucket: 1},
	}
	s.Request.Settings = &settings
	s.script(`
		CREATE k_MIN_1; ADD k 1 7 LABELS site elm; INCRBY k 1 TIMESTAMP 12
		INFO k -> +rules *2 *4 $8 k_MAX_10 :10 +MAX :0 *4 $10 k_AVG_20_5 :20 +AVG :5
		INFO k_MAX_10 -> +retentionTime :500
		INFO k_MAX_10 -> $3 elm *2 $11 aggregation $3 MAX *2 $11 time_bucket $2 10 +sourceKey $1 k
		GET k_AVG_20_5 -> *2 :0 +7 .`)
	assert.Equal(t, []string{"ts.create k_MIN_1", "ts.add k", "ts.add:dest k_MAX_10", "ts.add:dest k_AVG_20_5", "ts.incrby k"}, s.Events)
}

func TestRetentionFreesMemory(t *testing.T) {
	s := newServer(t)
	s.must("CREATE k RETENTION 600")
	for i := range 5000 {
		s.do("ADD k %d %d", i, i*i%1000)
	}
	assert.LessOrEqual(t, Open(s.value("k").Map()).chunks(), 4)
}

func BenchmarkRange(b *testing.B) {
	s := newServer(b)
	for i := range 1_000_000 {
		s.do("ADD k %d %d.%02d", 1_700_000_000_000+10_000*i, 40+i/300%20, i*7919%100)
	}
	for _, query := range []string{
		"RANGE k - + AGGREGATION avg 3600000", "RANGE k - + AGGREGATION max 86400000", "RANGE k - + AGGREGATION twa,std.s,last 3600000",
		"RANGE k - + AGGREGATION avg 60000", "RANGE k 1705000000000 1705003599999", "REVRANGE k - 1705000000000 COUNT 10",
	} {
		b.Run(query, func(b *testing.B) {
			words := strings.Fields(query)
			for b.Loop() {
				s.Do(commands[words[0]], words...)
			}
		})
	}
}
