package estimate

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/internal/redact"
	"duva/config"
	"duva/persist/rdb"
)

func TestThePlannedServerKeepsTheSettingsOfTheSource(t *testing.T) {
	const founds = "--init prod --replicated --join a,b,c"
	for info, want := range map[string]string{
		"maxmemory:1073741824 maxmemory_policy:volatile-lru": "--maxmemory 1gb --maxmemory-policy volatile-lru",
		"maxmemory:1000000000 maxmemory_policy:noeviction":   "--maxmemory 1000000000",
		"maxmemory:209715200 maxmemory_policy:;reboot":       "--maxmemory 200mb",
		"maxmemory:0 maxmemory_policy:allkeys-lfu":           "--maxmemory-policy allkeys-lfu",
		"aof_enabled:1 db20:keys=1":                          "--appendonly yes --databases 21",
		"connected_slaves:1 maxmemory:209715200":             founds + " --maxmemory 200mb",
		"replicated:1":                                       founds,
		"role:slave":                                         founds,
		"connected_slaves:1 cluster_enabled:1":               "",
	} {
		s, _ := partialSurvey(0, strings.ReplaceAll(info, " ", "\n"))
		p := estimate(t, fetch(s)).plan(2)
		assert.Equal(t, want, strings.Join(p.flags, " "), info)
		cfg, err := config.LoadFrom(p.flags, nil, config.Files{})
		require.NoError(t, err)
		cfg.MaxMemory = cmp.Or(cfg.MaxMemory, 160<<20)
		assert.EqualValues(t, cfg.NeededRAM(2), p.ram, info)
	}
}

func TestObstaclesAreOnlyThoseInUse(t *testing.T) {
	s, db := partialSurvey(0, `cmdstat_get:calls=9
		cmdstat_GRAPH.QUERY:calls=1
		cmdstat_vadd:calls=0,rejected_calls=1
		cmdstat_object|freq:calls=1
		module:name=graph,ver=1
		module:name=ReJSON,ver=1`)
	s.Add(Key{DB: db, Name: "cpu", Type: "graphdata", Size: 4000})
	s.Add(Key{DB: db, Name: "doc", Type: "ReJSON-RL", Size: 4000})
	assert.Equal(t, []string{
		"Duva does not support these commands: GRAPH.QUERY.",
		"With an LHD eviction policy, Duva rejects OBJECT FREQ.",
		"Duva does not support these loaded modules: graph.",
		"Duva cannot store these keys, and the estimate excludes them: 1 key with the type graphdata.",
	}, estimate(t, fetch(s)).obstacles(commands()))
}

func TestAFileWithTheValueOfAModuleIsAssessed(t *testing.T) {
	var d dataSet
	document := []rdb.ModuleField{{Form: rdb.ModuleString, Bytes: job(1)}}
	d.body = d.encoder.AppendModule(d.body, []byte("a"), &rdb.Module{Name: "graphdata"}, 0)
	json := &rdb.Module{Name: "ReJSON-RL", Version: 3, Fields: document}
	d.body = d.encoder.AppendModule(d.body, []byte("b"), json, 0)
	r := d.estimate(t)
	assert.Equal(t, map[string]int64{"a module value of the type graphdata": 1}, r.survey.unsupported)
	assert.Greater(t, r.total.raw, float64(len(job(1))))
}

func TestPrefixesShowNeitherSecretsNorControlCharacters(t *testing.T) {
	for prefix, want := range map[string]string{
		":1:django.contrib.sessions.cache":   ":1:django.contrib.sessions.cache",
		"laravel_database_laravel_cache_:":   "laravel_database_laravel_cache_:",
		"wp:3:i18n:größe:":                   "wp:3:i18n:größe:",
		"rate:key_4eC39HqLyjWDarjtT1:calls:": "rate:*:calls:",
		"token:qwhfkzuvbnxmeoplrtsa:uses:":   "token:*:uses:",
		"token:sk_live_abcDEFghiJKLmnoPQR:":  "token:*:",
		"inbox:ann%40example.com:":           "inbox:*:",
		"app:getUserByID:":                   "app:getUserByID:",
		"inbox:ann.lee@example.com:mail:":    "inbox:*:mail:",
		"a\x1b[2J\n\t\xff\u202e:":            `a\x1b[2J\n\t\xff\u202e:`,
	} {
		assert.Equal(t, want, printable(redact.Prefix(prefix)))
	}
}

// reportOn returns the report, without its line breaks, on a server whose only key takes 100 MB there and in Duva.
func reportOn(t *testing.T, usedMB int, info string) string {
	var source Source
	db := source.AddNode(ParseInfo(fmt.Sprintf("used_memory:%d\ndb0:keys=1\n%s", usedMB<<20, info)))[0]
	s := NewSurvey(&source)
	s.Add(Key{DB: db, Name: "model", Type: "string", Size: 100 << 20})
	return strings.Join(strings.Fields(estimate(t, fetch(s)).Report(commands(), 2)), " ")
}

func TestMemoryBesideTheKeysIsNoSaving(t *testing.T) {
	for _, field := range []string{"mem_replication_backlog", "mem_clients_normal", "used_memory_startup"} {
		text := reportOn(t, 200, field+":104857600")
		assert.Contains(t, text, "Of the 200 MB, 100 MB is in buffers and other overhead, not in keys")
		assert.Contains(t, text, "Duva would save nothing")
	}
	assert.NotContains(t, reportOn(t, 101, "used_memory_startup:1048576"), "not in keys")
}

func TestThePlanSaysWhenTodaysKeysAreNoMeasure(t *testing.T) {
	assert.Contains(t, reportOn(t, 100, "maxmemory:100000000"), "may not fit")
	assert.NotContains(t, reportOn(t, 100, "maxmemory:1073741824"), "may not fit")
	assert.Contains(t, reportOn(t, 100, "used_memory_peak:1073741824"), "has peaked at 1024 MB")
}

func TestOnlyAServerWithALimitIsSaidToRejectWrites(t *testing.T) {
	const rejects, grows = "rejects writes when it reaches maxmemory", "until the machine runs out of memory"
	for info, want := range map[string]string{
		"maxmemory:1073741824\nmaxmemory_policy:noeviction":  rejects,
		"maxmemory:1073741824\nmaxmemory_policy:allkeys-lru": "",
		"maxmemory:0\nmaxmemory_policy:noeviction":           grows,
		"maxmemory:0\nmaxmemory_policy:allkeys-lru":          grows,
	} {
		text := reportOn(t, 100, info)
		assert.Equal(t, want == rejects, strings.Contains(text, rejects), text)
		assert.Equal(t, want == grows, strings.Contains(text, grows), text)
	}
}

func TestTheCommandsOfSentinelAndReshardingAreNoObstacles(t *testing.T) {
	text := reportOn(t, 100, "cmdstat_slaveof:calls=1\ncmdstat_migrate:calls=1\ncmdstat_restore-asking:calls=1")
	assert.NotRegexp(t, "does not support|rejects SLAVEOF", text)
	assert.Contains(t, text, "MIGRATE, RESTORE-ASKING, SLAVEOF. Sentinel and resharding tools send these")
}

func TestTheGainIsNotPromisedForAppendedStrings(t *testing.T) {
	s, _ := partialSurvey(0, "cmdstat_append:calls=1")
	r := estimate(t, fetch(s))
	assert.NotContains(t, r.Report(commands(), 2), "APPEND", "there is no gain to lose")
	raw := r.plan(2).ram
	r.total.packed = r.total.raw / 4
	assert.Contains(t, r.Report(commands(), 2), "APPEND")
	assert.GreaterOrEqual(t, r.plan(2).ram, raw)
}

func TestTheBaseOfAnAppendOnlyFileIsNotCalledAnEmptyServer(t *testing.T) {
	for value, isBase := range map[string]bool{"0": false, "1": true} {
		s, err := SurveyFile(strings.NewReader("REDIS0011\xfa\x08aof-base\x01"+value+"\xff"+string(make([]byte, 8))), 0)
		require.NoError(t, err)
		text := estimate(t, s).Report(commands(), 2)
		assert.Equal(t, isBase, strings.Contains(text, "This is an AOF base file"), text)
		assert.Equal(t, !isBase, strings.Contains(text, "It has no keys"), text)
	}
}

func TestAReplicaWithoutItsMasterMayBeOutOfDate(t *testing.T) {
	assert.Contains(t, reportOn(t, 100, "role:slave\nmaster_link_status:down"), "out of date")
	assert.NotContains(t, reportOn(t, 100, "role:slave\nmaster_link_status:up"), "out of date")
}

func TestTheReportSaysForWhichServerItsFiguresHold(t *testing.T) {
	assert.Contains(t, reportOn(t, 100, ""), "With a higher maxmemory or none")
}

func TestAValkeySourceGetsFilesThatValkeyCanLoad(t *testing.T) {
	const flag = "--dump-format valkey"
	assert.Contains(t, reportOn(t, 100, "valkey_version:9.0.0"), flag)
	assert.Contains(t, reportOn(t, 100, "valkey_version:9.0.0"), "roll back")
	assert.NotContains(t, reportOn(t, 100, "redis_version:8.0.0"), "dump-format")

	s, err := SurveyFile(strings.NewReader("REDIS0011\xfa\x0avalkey-ver\x058.1.0\xff"+string(make([]byte, 8))), 0)
	require.NoError(t, err)
	flags := estimate(t, s).plan(2).flags
	cfg, err := config.LoadFrom(flags, nil, config.Files{})
	require.NoError(t, err)
	assert.Equal(t, config.FormatValkey, cfg.DumpFormat)
}

func TestATinyDataSetExplainsWhyASmallerSizeIsNoSaving(t *testing.T) {
	const reason = "the difference is memory that a server uses even when it is empty"
	var source Source
	db := source.AddNode(ParseInfo("used_memory:1000000\ndb0:keys=1"))[0]
	s := NewSurvey(&source)
	s.Add(Key{DB: db, Name: "k", Type: "string", Size: 100})
	assert.Contains(t, estimate(t, fetch(s)).Report(commands(), 2), reason)
	assert.NotContains(t, reportOn(t, 90, ""), reason, "Duva's size is the larger one")
	assert.NotContains(t, reportOn(t, 200, "mem_clients_normal:104857600"), reason, "another line explains it")
}

func TestOnlyALargeRDBFileGetsAdviceOnSaving(t *testing.T) {
	const advice = `If the keys need not survive a restart, add --save "".`
	assert.Contains(t, reportOn(t, 100, "maxmemory:8589934592"), advice)
	assert.NotContains(t, reportOn(t, 100, "maxmemory:209715200"), advice)

	s, _ := partialSurvey(0, "maxmemory:8589934592")
	s.source.Settings = Info{"save": ""}
	assert.Zero(t, estimate(t, fetch(s)).plan(2).dump, "the source doesn't save")
}

func TestADumpWithCompressedValuesIsAssessed(t *testing.T) {
	var s *Survey
	for _, name := range []string{"all-types.rdb", "blocks.rdb"} {
		file, err := os.Open("../../../../testdata/dumps/compressed/" + name)
		require.NoError(t, err)
		defer file.Close()
		s, err = SurveyFile(file, 0)
		require.NoError(t, err)
		assert.EqualValues(t, 1510, s.source.Databases[0].keys)
	}

	s.source.limit = 8 << 30
	r := estimate(t, s)
	assert.Contains(t, r.saveAdvice(r.plan(2))[0], "--save-compressed yes")
}
