package config

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// glob replaces the matching function of package cache, which callers pass.
func glob(pattern, text string) bool { ok, _ := path.Match(pattern, text); return ok }

// example returns a value other than the default, in the form of CONFIG GET.
var example = map[Kind]string{
	Number: "7", Memory: "1048577", Seconds: "7", Millis: "2000", YesNo: "yes", Level: "error",
	Text: "a b", Name: "x.rdb", Hosts: "::1 -10.0.0.1", Targets: "[::1]:7", Points: "60 1 3600 5", Secret: "s", Path: "/a b", Address: "a.b", Part: "7%", Lines: "a:* http://a/$1 ttl 5s",
	Users: "ann on +@read\nbob off", fraction: "0.125",
}

func TestTheTableIsConsistent(t *testing.T) {
	names := map[string]bool{}
	fields := map[any]bool{}
	c := defaults()
	for i := range Settings {
		s := &Settings[i]
		for _, name := range s.Names() {
			assert.False(t, names[name], "%s occurs twice", name)
			assert.Equal(t, strings.ToLower(name), name)
			assert.NotContains(t, name, "_")
			names[name] = true
		}
		assert.False(t, fields[s.field(c)], "%s has the field of another setting", s.Name)
		fields[s.field(c)] = true
		assert.NotEmpty(t, s.Effect, s.Name)
		assert.False(t, strings.HasSuffix(s.Effect, "."), s.Name)
		assert.NotEmpty(t, s.Group, s.Name)
		assert.Equal(t, s.Kind == Choice || s.Kind == Level, len(s.Values) > 0, s.Name)
		assert.LessOrEqual(t, s.Min, s.Max, s.Name)
		assert.NotContains(t, s.want(), "%!", s.Name)
	}
}

func TestEverySettingRoundTrips(t *testing.T) { // seed:S13, seed:C7
	for i := range Settings {
		s := &Settings[i]
		texts := append([]string{s.text(defaults()), example[s.Kind]}, s.Values...)
		if s.Name == "search-default-dialect" {
			texts[1] = "2"
		}
		if s.Name == minReplicas {
			texts[1] = "70" // a standalone server refuses 1 to 9
		}
		for _, text := range texts {
			if text == "" && s.Default != "" {
				continue // a Choice has no example
			}
			c := defaults()
			v, err := s.parse([]string{text})
			require.NoError(t, err, "%s %q", s.Name, text)
			s.put(c, v)
			assert.Equal(t, text, s.text(c), s.Name)
			if s.Kind != Users && s.Kind != renames {
				assert.Equal(t, []Pair{{s.Name, text}}, c.Get(glob, s.Name))
			}
			if !s.Runtime || s.Later != "" {
				continue
			}
			next, err := defaults().Set(s.Name, text)
			require.NoError(t, err, "%s %q", s.Name, text)
			again, err := next.Set(s.Name, next.Get(glob, s.Name)[0].Value)
			require.NoError(t, err)
			assert.Equal(t, next, again, s.Name)
			assert.Equal(t, text, s.text(again), s.Name)
		}
	}
}

func TestGet(t *testing.T) { // seed:C7
	c := load(t, "--dir", "/data", "--maxclients", "5")
	for _, tt := range []struct {
		patterns []string
		want     []Pair
	}{
		{[]string{"dir"}, []Pair{{"dir", "/data"}}},
		{[]string{"dbfilename"}, []Pair{{"dbfilename", "dump.rdb"}}},
		{[]string{"nosuch"}, nil},
		{[]string{""}, nil},
		{[]string{"MaxClients"}, []Pair{{"MaxClients", "5"}}},
		{[]string{"MaxClients", "maxclients", "MAXCLIENTS"}, []Pair{{"MaxClients", "5"}}},
		{[]string{"DI?", "DIR"}, []Pair{{"dir", "/data"}}}, // the first match decides the spelling
		{[]string{"DIR", "DI?"}, []Pair{{"DIR", "/data"}}},
		{[]string{"MAXC*"}, []Pair{{"maxclients", "5"}}},
		{[]string{"max*", "dir", "maxclients", "no*such"}, []Pair{
			{"maxclients", "5"}, {"maxmemory", "0"}, {"maxmemory-policy", "noeviction"}, {"maxmemory-clients", "0"}, {"maxmemory-samples", "5"}, {"dir", "/data"}, {"maxdisk", "0"}}},
		{[]string{"appendfs*"}, []Pair{{"appendfsync", "everysec"}}},
		{[]string{"slave*", "replicaof"}, []Pair{{"replicaof", ""}, {"slaveof", ""}}},
		{[]string{"save", "appendonly"}, []Pair{{"save", "3600 1 300 100 60 10000"}, {"appendonly", "no"}}}, // redis-benchmark asks for these
		{[]string{"client-query-buffer-limit"}, []Pair{{"client-query-buffer-limit", "1073741824"}}},
		{[]string{"tcp-keepalive"}, []Pair{{"tcp-keepalive", "300"}}},
	} {
		assert.Equal(t, tt.want, c.Get(glob, tt.patterns...), "%q", tt.patterns)
	}
	assert.Greater(t, len(c.Get(glob, "*")), len(Settings))
}

// refused has CONFIG SETs that Redis 7.0 refuses, with its errors. The interop test compares them with
// redis-server.
var refused = []struct{ pairs, want string }{
	{"nosuch 1", "Unknown option or number of arguments for CONFIG SET - 'nosuch'"},
	{"no\x00such 1", "Unknown option or number of arguments for CONFIG SET - 'no'"},
	{"NoSuch 1 timeout x", "Unknown option or number of arguments for CONFIG SET - 'NoSuch'"},
	{"timeout x nosuch 1", "Unknown option or number of arguments for CONFIG SET - 'nosuch'"},
	{"nosuch 1 databases 3", "Unknown option or number of arguments for CONFIG SET - 'nosuch'"},
	{"databases 3 nosuch 1", "CONFIG SET failed (possibly related to argument 'databases') - can't set immutable config"},
	{"DATABASES x", "CONFIG SET failed (possibly related to argument 'DATABASES') - can't set immutable config"},
	{"tcp-backlog 511", "CONFIG SET failed (possibly related to argument 'tcp-backlog') - can't set immutable config"},
	{"replicaof a", "CONFIG SET failed (possibly related to argument 'replicaof') - can't set immutable config"},
	{"slaveof a", "CONFIG SET failed (possibly related to argument 'slaveof') - can't set immutable config"},
	{"daemonize yes", "CONFIG SET failed (possibly related to argument 'daemonize') - can't set immutable config"},
	{"logfile x", "CONFIG SET failed (possibly related to argument 'logfile') - can't set immutable config"},
	{"cluster-enabled yes", "CONFIG SET failed (possibly related to argument 'cluster-enabled') - can't set immutable config"},
	{"cluster-port 1", "CONFIG SET failed (possibly related to argument 'cluster-port') - can't set immutable config"},
	{"dir /", "CONFIG SET failed (possibly related to argument 'dir') - can't set protected config"},
	{"dbfilename x", "CONFIG SET failed (possibly related to argument 'dbfilename') - can't set protected config"},
	{"timeout 1 TIMEOUT 2", "CONFIG SET failed (possibly related to argument 'TIMEOUT') - duplicate parameter"},
	{"timeout 1 timeout x", "CONFIG SET failed (possibly related to argument 'timeout') - duplicate parameter"},
	{"TIMEOUT x", "CONFIG SET failed (possibly related to argument 'timeout') - argument couldn't be parsed into an integer"},
	{"timeout 01", "CONFIG SET failed (possibly related to argument 'timeout') - argument couldn't be parsed into an integer"},
	{"timeout +1", "CONFIG SET failed (possibly related to argument 'timeout') - argument couldn't be parsed into an integer"},
	{"timeout 99999999999999999999", "CONFIG SET failed (possibly related to argument 'timeout') - argument couldn't be parsed into an integer"},
	{"timeout -1", "CONFIG SET failed (possibly related to argument 'timeout') - argument must be between 0 and 2147483647 inclusive"},
	{"timeout 2147483648", "CONFIG SET failed (possibly related to argument 'timeout') - argument must be between 0 and 2147483647 inclusive"},
	{"tcp-keepalive 10000000000", "CONFIG SET failed (possibly related to argument 'tcp-keepalive') - argument must be between 0 and 2147483647 inclusive"},
	{"hz x", "CONFIG SET failed (possibly related to argument 'hz') - argument couldn't be parsed into an integer"},
	{"maxclients 10x", "CONFIG SET failed (possibly related to argument 'maxclients') - argument couldn't be parsed into an integer"},
	{"key-load-delay -2147483649", "CONFIG SET failed (possibly related to argument 'key-load-delay') - argument must be between -2147483648 and 2147483647 inclusive"},
	{"maxmemory x", "CONFIG SET failed (possibly related to argument 'maxmemory') - argument must be a memory value"},
	{"maxmemory -1", "CONFIG SET failed (possibly related to argument 'maxmemory') - argument must be a memory value"},
	{"maxmemory 1.5gb", "CONFIG SET failed (possibly related to argument 'maxmemory') - argument must be a memory value"},
	{"maxmemory 1tb", "CONFIG SET failed (possibly related to argument 'maxmemory') - argument must be a memory value"},
	{"proto-max-bulk-len 1", "CONFIG SET failed (possibly related to argument 'proto-max-bulk-len') - argument must be between 1048576 and 9223372036854775807 inclusive"},
	{"proto-max-bulk-len 99999999999999999999", "CONFIG SET failed (possibly related to argument 'proto-max-bulk-len') - argument must be between 1048576 and 9223372036854775807 inclusive"},
	{"client-query-buffer-limit 1kb", "CONFIG SET failed (possibly related to argument 'client-query-buffer-limit') - argument must be between 1048576 and 9223372036854775807 inclusive"},
	{"maxmemory-policy x", "CONFIG SET failed (possibly related to argument 'maxmemory-policy') - argument(s) must be one of the following: volatile-lru, volatile-lfu, volatile-random, volatile-ttl, volatile-lrm, allkeys-lru, allkeys-lfu, allkeys-random, allkeys-lrm, noeviction, volatile-lhd, allkeys-lhd"},
	{"maxmemory-samples 0", "CONFIG SET failed (possibly related to argument 'maxmemory-samples') - argument must be between 1 and 2147483647 inclusive"},
	{"lfu-log-factor -1", "CONFIG SET failed (possibly related to argument 'lfu-log-factor') - argument must be between 0 and 2147483647 inclusive"},
	{"lfu-decay-time 2147483648", "CONFIG SET failed (possibly related to argument 'lfu-decay-time') - argument must be between 0 and 2147483647 inclusive"},
	{"appendonly maybe", "CONFIG SET failed (possibly related to argument 'appendonly') - argument must be 'yes' or 'no'"},
	{"appendonly true", "CONFIG SET failed (possibly related to argument 'appendonly') - argument must be 'yes' or 'no'"},
	{"protected-mode 1", "CONFIG SET failed (possibly related to argument 'protected-mode') - argument must be 'yes' or 'no'"},
	{"save x", "CONFIG SET failed (possibly related to argument 'save') - Invalid save parameters"},
	{"hz 20 timeout x", "CONFIG SET failed (possibly related to argument 'timeout') - argument couldn't be parsed into an integer"},
	{"timeout 1 hz", "syntax error"},
	{"maxmemory-clients 101%", "CONFIG SET failed (possibly related to argument 'maxmemory-clients') - percentage argument must be less or equal to 100"},
	{"maxmemory-clients -1", "CONFIG SET failed (possibly related to argument 'maxmemory-clients') - argument must be a memory or percent value"},
	{"maxmemory-clients 5.5%", "CONFIG SET failed (possibly related to argument 'maxmemory-clients') - argument must be a memory or percent value"},
	{"maxmemory-clients %", "CONFIG SET failed (possibly related to argument 'maxmemory-clients') - argument must be a memory or percent value"},
}

func TestSetRefusesInRedisWords(t *testing.T) { // seed:C7
	c := load(t)
	for _, tt := range refused {
		next, err := c.Set(strings.Fields(tt.pairs)...)
		assert.Nil(t, next, tt.pairs)
		assert.EqualError(t, err, tt.want, tt.pairs)
	}
	assert.Equal(t, load(t), c, "a refused change must have no effect")
}

func TestSetIsAllOrNothing(t *testing.T) { // seed:C7
	c := load(t)
	next, err := c.Set("hz", "20", "TIMEOUT", "5", "maxclients", "100", "loglevel", "warning", "client-write-timeout", "5s")
	require.NoError(t, err)
	assert.Equal(t, load(t), c, "the old snapshot must not change")
	assert.Equal(t, []string{"timeout", "maxclients", "client-write-timeout", "hz", "loglevel"}, changed(c, next))

	_, err = next.Set("hz", "30", "maxclients", "x")
	assert.Error(t, err)
	assert.Equal(t, 20, next.Hz)
}

func TestSetRefusesUnknownValues(t *testing.T) {
	c := load(t)
	for pairs, want := range map[string]string{
		"maxmemory-policy any":         "",
		"maxmemory 0 redirect forward": "+",
	} {
		words := strings.Fields(pairs)
		for i := range words {
			words[i] = strings.ReplaceAll(words[i], ",", " ")
		}
		_, err := c.Set(words...)
		switch want {
		case "+":
			assert.NoError(t, err, pairs)
		case "":
			assert.Error(t, err, pairs)
		default:
			assert.EqualError(t, err, want, pairs)
		}
	}
}

func TestClientsAreLimitedByOpenFiles(t *testing.T) {
	for _, tt := range []struct {
		set         string
		limit, want int
		fault       string
	}{
		{"100", 100, 100, ""},
		{"0", 100, 100, ""},
		{"0", 0, 0, ""},
		{"101", 0, 101, ""},
		{"101", 100, 101, "CONFIG SET failed (possibly related to argument 'maxclients') - " +
			"The operating system is not able to handle the specified number of clients, try with 100"},
	} {
		c, err := load(t).Set("maxclients", tt.set)
		require.NoError(t, err)
		if err = c.LimitClients(tt.limit); tt.fault != "" {
			assert.EqualError(t, err, tt.fault)
		} else {
			assert.NoError(t, err)
		}
		assert.Equal(t, tt.want, c.MaxClients, "maxclients %s where %d files may be open", tt.set, tt.limit)
	}
}

func TestUsageAndTableNameEverySetting(t *testing.T) {
	usage, table := Usage(), Table()
	for i := range Settings {
		for _, name := range Settings[i].Names() {
			assert.Contains(t, usage, "--"+name)
			assert.Contains(t, table, "`"+name+"`")
		}
	}
	for line := range strings.Lines(table) {
		assert.Equal(t, 7, strings.Count(line, "|")-strings.Count(line, `\|`), line)
	}
}

// TestEverySettingIsReadSomewhere checks that the program uses each setting that accepts more than its
// default.
func TestEverySettingIsReadSomewhere(t *testing.T) { // seed:S13, seed:X34
	simtest.Slow(t)
	read := map[string]bool{}
	err := filepath.WalkDir("..", func(name string, d fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") || filepath.Base(name) == "table.go" {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		require.NoError(t, err)
		ast.Inspect(file, func(n ast.Node) bool {
			if sel, ok := n.(*ast.SelectorExpr); ok {
				read[sel.Sel.Name] = true
			}
			return true
		})
		return nil
	})
	require.NoError(t, err)
	for i := range Settings {
		s := &Settings[i]
		if s.Later == "" && len(s.Values) != 1 {
			assert.True(t, read[fieldName(s)], "no code reads Config.%s, so %s has no effect", fieldName(s), s.Name)
		}
	}
}

// fieldName returns the name of the field of Config that a row uses.
func fieldName(s *Setting) string {
	c := &Config{}
	return nameIn(reflect.ValueOf(c).Elem(), reflect.ValueOf(s.field(c)))
}

// nameIn returns the name of the field with an address in a struct or the structs within it, or "".
func nameIn(v, address reflect.Value) (name string) {
	for i := 0; v.Kind() == reflect.Struct && i < v.NumField() && name == ""; i++ {
		if v.Field(i).Addr().Equal(address) {
			return v.Type().Field(i).Name
		}
		name = nameIn(v.Field(i), address)
	}
	return name
}

func TestAnErrorUsesTheAliasOfTheRequest(t *testing.T) { // seed:C7
	_, err := defaults().Set("AppendFsync", "sometimes")
	assert.ErrorContains(t, err, "'appendfsync'")
}

func TestTheClientsLimitMayBeAPartOfMaxmemory(t *testing.T) {
	for _, tt := range []struct {
		args string
		want int64
	}{
		{"", 0}, {"--maxmemory 1gb", 0}, {"--maxmemory-clients 5%", 0}, {"--maxmemory-clients 1gb", 1 << 30},
		{"--maxmemory 1gb --maxmemory-clients 25%", 1 << 28}, {"--maxmemory 1gb --maxmemory-clients 100%", 1 << 30},
		{"--maxmemory-clients 1", 128 << 10}, {"--maxmemory 1mb --maxmemory-clients 1%", 128 << 10},
	} {
		assert.Equal(t, tt.want, load(t, strings.Fields(tt.args)...).ClientsLimit(), tt.args)
	}
}

func TestMaxmemoryCanBeAShareOfTheMachine(t *testing.T) {
	c := load(t, "--maxmemory", "75%")
	require.NoError(t, c.LimitMemory(4000))
	assert.Equal(t, int64(3000), c.MaxMemory)
	assert.Equal(t, "3000", value(c, "maxmemory"), "clients compare it with other figures in bytes")
	assert.Contains(t, string(c.Rewrite(nil)), "maxmemory 75%\n")
	assert.ErrorContains(t, load(t, "--maxmemory", "75%").LimitMemory(0), "unknown")
	next, err := c.Set("maxmemory", "10%")
	require.NoError(t, err)
	require.NoError(t, next.LimitMemory(4000))
	assert.Equal(t, int64(400), next.MaxMemory)
	next, err = next.Set("hz", "20")
	require.NoError(t, err)
	assert.Contains(t, string(next.Rewrite([]byte("maxmemory 1"))), "maxmemory 400\n")
	_, err = c.Set("maxmemory", "101%")
	assert.Error(t, err)
}

// changed returns the names of the settings that differ.
func changed(old, new *Config) (names []string) {
	for i := range Settings {
		if s := &Settings[i]; s.text(old) != s.text(new) {
			names = append(names, s.Name)
		}
	}
	return names
}

func TestTheErrorForAPolicyNamesThoseOfLHD(t *testing.T) {
	_, err := load(t).Set("maxmemory-policy", "allkeys-ldh")
	assert.ErrorContains(t, err, "noeviction, volatile-lhd, allkeys-lhd")
}

func TestTheDatabasesOfOpenVASAreAllowed(t *testing.T) {
	assert.Equal(t, 1025, load(t, "--databases", "1025").Databases)
}
