package config

import (
	"io/fs"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCommonMistakesGetAHint(t *testing.T) {
	for _, tt := range []struct{ line, want string }{
		{"--password s3cret", `invalid argument "--password": unknown flag; did you mean --requirepass?`},
		{"--config duva.conf", fileComesFirst},
		{"-c duva.conf", fileComesFirst},
		{"--port 7000 duva.conf", fileComesFirst},
		{"-p 7000", "flags begin with two dashes; did you mean --port?"},
		{"-port 7000", "did you mean --port?"},
		{"--tls", "did you mean --tls-port?"},
		{"--chek", "did you mean --check?"},
		{"--xy", "run duva --help"},
		{"help", "did you mean duva --help?"},
		{"version", "did you mean duva --version?"},
		{"start", "not a subcommand"},
		{"duva.conf", "it does not exist; check the path"},
		{"--maxmemory 1GiB", "did you mean 1gb?"},
		{"--maxmemory 1.5gb", "did you mean 1536mb?"},
		{"--maxmemory 0.3G", "did you mean 307mb?"},
		{"--maxmemory 512Mi", "did you mean 512mb?"},
		{"--maxmemory 2 GB", "did you mean 2gb?"},
		{"--maxmemory 1tb", "did you mean 1024gb?"},
		{"--requirepass s3cret words", "in quotes"},
		{"--requirepass --s3cret", "write it as --requirepass=VALUE"},
		{"--requirepass --s3cret=x --port 1", "write it as --requirepass=VALUE"},
		{"--masterauth --s3cret", "write it as --masterauth=VALUE"},
		{"--init d --requirepass --s3cret", "write it as --requirepass=VALUE"},
		{"--maxmemory-policy lru", "did you mean allkeys-lru?"},
		{"--maxmemory-policy LFU", "did you mean allkeys-lfu?"},
		{"--maxmemory-policy ttl", "did you mean volatile-ttl?"},
		{"--maxmemory-policy volatile_lfu", "did you mean volatile-lfu?"},
		{"--maxmemory-policy no-eviction", "did you mean noeviction?"},
		{"--sentinel", "--replicated and sentinel-port"},
		{"--ttl 60", "does not expire keys"},
		{"--ttl 24h", "does not expire keys"},
	} {
		_, err := Load(strings.Fields(tt.line), nil, func(string) ([]byte, error) { return nil, fs.ErrNotExist })
		require.ErrorContains(t, err, tt.want, tt.line)
		assert.NotContains(t, err.Error(), "s3cret", tt.line)
	}
}

func TestAnUnusableSettingIsExplained(t *testing.T) {
	for _, tt := range []struct{ line, want string }{
		{"--requirepass " + strings.Repeat("x", maxPassword+1), "at most 512 bytes long"},
		{"--cluster --port 60000 --tls-cluster", "the CA that signs the nodes' certificates"},
		{"--http-port 1 --http-tls", "http-tls requires it"},
		{"--replicated --sentinel-port 6379", "or remove sentinel-port"},
		{"--sentinel-master-name=", "a single word"},
		{"--spread-keys a* --redirect moved", "set redirect to forward"},
		{"--replicated --shards 2", "remove one of the two"},
		{"--sentinel-port 1", "add replicated"},
		{"--spread-keys a", "prefixes that end in *"},
		{"--spread-keys {a}*", "remove the braces"},
		{"--spread-keys \x01*", "printable UTF-8 text"},
		{"--spread-keys " + strings.Repeat("x", maxSpreadBytes+1), "at most 1024 bytes long"},
		{"--cluster --storage memory --maxdisk 1gb", "remove maxdisk"},
		{"--backup-to ftp://a", "expected a directory or s3://bucket/prefix"},
		{"--backup-to a.rdb", "not a file"},
		{"--s3-region ?", "expected a region"},
	} {
		assert.ErrorContains(t, faults(t, strings.Fields(tt.line), nil, nil), tt.want)
	}
}

func TestOnlyChangedRedisSettingsGetAWarning(t *testing.T) {
	const valkey = "pidfile /var/run/valkey_6379.pid\nlazyfree-lazy-expire yes\nreplica-lazy-flush yes\n" +
		"locale-collate \"\"\nrdb-version-check strict\n"
	c, err := Load([]string{"f"}, nil, disk(map[string]string{"f": valkey}))
	require.NoError(t, err)
	assert.Empty(t, c.Warnings)
	assert.Equal(t, []string{"ignoring settings that apply only to Redis: pidfile replica-priority hash-seed"},
		load(t, "--pidfile", "/run/my.pid", "--replica-priority", "0", "--hash-seed", "x", "--repl-timeout",
			"60").Warnings)
}
