package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestForeignSettingsAreNotOursAndAcceptTheirDefaults(t *testing.T) {
	seen := map[string]bool{}
	for _, f := range foreign {
		for _, name := range f.Names() {
			assert.Nil(t, lookup(name), name)
			assert.False(t, seen[name], "%s occurs twice", name)
			seen[name] = true
			_, err := defaults().Set(name, f.Default)
			assert.Equal(t, f.Runtime, err == nil, "%s: %v", name, err)
		}
	}
}

func TestFlagsOfLaterReleasesOfRedisAreAccepted(t *testing.T) {
	c := load(t, "--locale-collate", "C", "--list-compress-depth", "64", "--bgsave_cpulist", "1", "--loglevel", "nothing", "--save", `""`,
		"--log-format", "logfmt", "--oom-score-adj", "yes")
	assert.Empty(t, c.Save)
	assert.Equal(t, []Pair{{"list-compress-depth", "64"}, {"oom-score-adj", "no"}}, c.Get(glob, "list-compress-d*", "oom-score-adj", "lazyfree-*"))
	assert.Equal(t, []string{
		`ignoring oom-score-adj (flag --oom-score-adj): Duva does not support this Redis feature; remove the setting`,
		"ignoring settings that apply only to Redis: locale-collate list-compress-depth bgsave-cpulist",
	}, c.Warnings)
}

func TestSetStoresHarmlessSettingsOfRedis(t *testing.T) {
	old := load(t)
	c, err := old.Set("LUA-time-limit", "100", "repl-backlog-size", "10mb", "activedefrag", "YES", "list-max-ziplist-size", "-3", "hz", "20")
	require.NoError(t, err)
	for name, want := range map[string]string{
		"busy-reply-threshold": "100", "lua-time-limit": "100", "repl-backlog-size": "10485760", "activedefrag": "yes", "list-max-listpack-size": "-3", "hz": "20",
	} {
		assert.Equal(t, []Pair{{name, want}}, c.Get(glob, name))
	}
	assert.Equal(t, []Pair{{"lua-time-limit", "5000"}}, old.Get(glob, "lua-time-limit"), "a snapshot must not change")
}

func TestSetRefusesWrongValuesAndPromisesOfRedis(t *testing.T) {
	for pairs, want := range map[string]string{
		"lua-time-limit soon":                     "couldn't be parsed into an integer",
		"activedefrag 1":                          "must be 'yes' or 'no'",
		"lua-time-limit 1 busy-reply-threshold 2": "duplicate parameter",
		"min-replicas-to-write 1":                 "only for the majority",
		"cluster-announce-bus-port 1":             `the value can only be "0"`,
		"import-mode yes":                         `the value can only be "no"`,
		"rename-command x":                        "Unknown option",
		"masteruser " + strings.Repeat("x", 5000): "at most 4096 bytes",
	} {
		_, err := load(t).Set(strings.Fields(pairs)...)
		assert.ErrorContains(t, err, want)
	}
}
