package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestALineThatMayMeanProtectionIsNeverSkipped(t *testing.T) {
	for line, want := range map[string]string{
		"requirepass\u00a0s3cret":         "no-break space",
		"requirepass\xa0s3cret":           "no-break space",
		"\u200brequirepass s3cret":        "U+200B",
		"requirepass s3cret\u200b":        "U+200B",
		"user default\u00a0on >s3cret":    "no-break space",
		"requirepass=s3cret":              "separate the name and the value with a space, not with =",
		"requirepass: s3cret":             "not with :",
		"requirepass = s3cret":            "expected a single value",
		"requirepass s3cret # mine":       "put the comment on a line of its own",
		"requirepas s3cret":               "did you mean requirepass?",
		"require-pass s3cret":             "did you mean requirepass?",
		"require pass s3cret":             "did you mean requirepass?",
		"requirepasss3cret":               "did you mean requirepass?",
		"--requirepass s3cret":            "did you mean requirepass?",
		"password s3cret":                 "did you mean requirepass?",
		"rеquirepass s3cret":              "expected the name of a setting", // with a Cyrillic letter
		"s3cret":                          "a space and a value",
		"uesr default on >s3cret":         "did you mean user?",
		"acl-file users.acl":              "did you mean aclfile?",
		"inlcude secrets.conf":            "did you mean include?",
		"protected mode yes":              "did you mean protected-mode?",
		"tls-auth-client yes":             "did you mean tls-auth-clients?",
		"cluster-secret s3cret":           "did you mean cluster-secret-file?",
		"rename-command CONFIG s3cret x":  "its new name",
		"rename_commands FLUSHALL s3cret": "did you mean rename-command?",
		"; requirepass s3cret":            "comments begin with #",
	} {
		text := faults(t, []string{"f"}, nil, map[string]string{"f": "port 7\n" + line}).Error()
		assert.Contains(t, text, want, line)
		assert.Contains(t, text, "(f:2)", line)
		assert.NotContains(t, text, "s3cret", line)
	}
	for _, variable := range []string{"DUVA_REQUIREPAS", "DUVA_REQUIRE_PASS_FILE", "DUVA_REQUIREPASSWORD", "DUVA_ACL_FILE"} {
		assert.ErrorContains(t, faults(t, nil, []string{variable + "=s3cret"}, nil), "did you mean", variable)
	}
	assert.NotContains(t, faults(t, []string{"--requirepass:s3cret"}, nil, nil).Error(), "s3cret")
}

// inDirectory writes files into a new working directory, and returns a function that loads settings there.
func inDirectory(t *testing.T, files map[string]string) func(args ...string) *Config {
	t.Chdir(t.TempDir())
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	return func(args ...string) *Config {
		t.Helper()
		c, err := LoadFrom(args, nil, Files{Read: os.ReadFile, Glob: filepath.Glob})
		require.NoError(t, err, "%q", args)
		return c
	}
}

func TestIncludeFindsFilesAsRedisDoes(t *testing.T) {
	load := inDirectory(t, map[string]string{
		"d/a.conf": "hz 1\ntimeout 1", "d/b.conf": "hz 2\nactivedefrag yes", "d/.c.conf": "garbled=", "a.conf": "hz 3", "here.conf": "hz 4", "[x].conf": "hz 5",
		"pattern": "include d/*.conf", "nothing": "hz 6\ninclude d/*.none", "dir": "dir d\ninclude a.conf", "before": "include a.conf\ndir d",
		"beside": "dir d\ninclude here.conf", "both": "dir d\ninclude *.conf", "literal": "include [x].conf",
	})
	for args, hz := range map[string]int{
		"pattern": 2, "nothing": 6, "dir": 1, "before": 3, "beside": 4, "both": 2, "literal": 5,
		"--include d/b.conf": 2, "--hz 9 --include a.conf": 3, "--include a.conf --hz 9": 9, "--dir d --include a.conf": 1,
	} {
		assert.Equal(t, hz, load(strings.Fields(args)...).Hz, args)
	}
}

func TestARewrittenFileWithIncludesGivesThePresentSettings(t *testing.T) {
	const main = "hz 5\ndir d\ninclude more.conf\nuser own on\n"
	for _, set := range [][]string{
		{"timeout", "1"}, {"hz", "10"}, {"hz", "30"}, {"save", "7 7"}, {"save", ""}, {"requirepass", ""}, {"lua-time-limit", "5000"},
	} {
		load := inDirectory(t, map[string]string{
			"main":        main,
			"d/more.conf": "hz 20\nsave 1 2\nrequirepass s3cret\nuser worker on\norigin a:* http://a/$1\nlua-time-limit 7\n",
		})
		flags := []string{"main", "--user", "guest", "on", "--dir", "."}
		c, err := load(flags...).Set(set...)
		require.NoError(t, err)
		text := c.Rewrite([]byte(main))
		assert.NotContains(t, string(text), "s3cret", "an included password must not be copied")
		require.NoError(t, os.WriteFile("main", text, 0o600))
		again := load(flags...)
		assert.Equal(t, c.Get(glob, "*"), again.Get(glob, "*"), "%q gives\n%s", set, text)
		assert.ElementsMatch(t, c.Users, again.Users)
	}
}

func TestAGuardWithinASkippedLineIsRefused(t *testing.T) {
	for line, guard := range map[string]string{
		"jemalloc-bg-thread yesrequirepass s3cret":          "requirepass",
		"jemalloc-bg-thread yes requirepass s3cret":         "requirepass",
		"pidfile /run/redis.pidaclfile users.acl":           "aclfile",
		"masterauth xrequirepass s3cret":                    "requirepass",
		"of-a-later-redis 1user default on >s3cret":         "user",
		"# ignore-warnings ARM64-COW-BUGrequirepass s3cret": "requirepass",
		"CONFIG SET requirepass s3cret":                     "requirepass",
		"redis-server --requirepass=s3cret":                 "requirepass",
		"config set protected-mode yes":                     "protected-mode",
	} {
		_, err := Load([]string{"f"}, nil, disk(map[string]string{"f": "port 7\n" + line}))
		if assert.ErrorContains(t, err, "(f:2): it contains "+guard+", which", line) {
			assert.NotContains(t, err.Error(), "s3cret")
		}
	}
	_, err := Load(nil, []string{"DUVA_ARGS=--requirepass s3cret"}, nil)
	assert.ErrorContains(t, err, "it contains requirepass, which")
	for _, line := range []string{
		"# requirepass foobared", "#requirepass x", "# see --requirepass too", `# the "requirepass" setting`, "masteruser superuser",
		"masterauth myrequirepass", "loadmodule x.so user app",
	} {
		_, err := Load([]string{"f"}, nil, disk(map[string]string{"f": line}))
		assert.NoError(t, err, line)
	}
}

func TestAPasswordInAVariableWithAnotherNameIsRefused(t *testing.T) {
	for env, want := range map[string]string{
		"DUVA_PASSWORD=s3cret":                         "did you mean DUVA_REQUIREPASS?",
		"DUVA_PASSWORD_FILE=s3cret":                    "did you mean DUVA_REQUIREPASS_FILE?",
		"DUVA_CLUSTER_SECRET=s3cret":                   "did you mean DUVA_CLUSTER_SECRET_FILE?",
		"DUVA_PASSWORD=":                               "",
		"DUVA_PASSWORD=s3cret DUVA_REQUIREPASS=s3cret": "",
	} {
		_, err := Load(nil, strings.Fields(env), nil)
		if want == "" {
			assert.NoError(t, err, env)
		} else if assert.ErrorContains(t, err, want) {
			assert.NotContains(t, err.Error(), "s3cret")
		}
	}
}

func TestSetKnowsTheSettingsOfRedisForTheProcess(t *testing.T) {
	c, err := load(t).Set("oom-score-adj", "no", "oom-score-adj-values", "0 100 500")
	require.NoError(t, err)
	assert.Equal(t, []Pair{{"oom-score-adj-values", "0 100 500"}}, c.Get(glob, "oom-score-adj-values"))
	assert.Equal(t, []Pair{{"oom-score-adj-values", "0 200 800"}}, load(t).Get(glob, "oom-score-adj-values"))
	_, err = c.Set("oom-score-adj", "yes")
	assert.ErrorContains(t, err, `the value can only be "no"`)
}
