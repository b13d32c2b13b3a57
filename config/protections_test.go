package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestProtectionsOfRedisAreKeptOrRefused(t *testing.T) {
	for args, refusal := range map[string]string{
		"--cluster --tls-replication yes":     "tls-cert-file",
		"--shutdown-on-sigterm save now":      "",
		"--shutdown-on-sigterm safe failover": "",
		"--shutdown-on-sigterm sav":           "shutdown-on-sigterm",
	} {
		_, err := Load(strings.Fields(args), nil, nil)
		if refusal == "" {
			assert.NoError(t, err, args)
		} else {
			assert.ErrorContains(t, err, refusal, args)
		}
	}
	_, err := defaults().Set("tls-replication", "no")
	assert.NoError(t, err)
	_, err = defaults().Set("tls-replication", "yes")
	assert.ErrorContains(t, err, "immutable")
}

func TestProtectionsThatDuvaLacksAreSkippedWithAWarning(t *testing.T) {
	for _, tt := range []struct{ args, value, warning string }{
		{"--min-slaves-to-write 1", "0", "majority"},
		{"--min-replicas-to-write 1 --min-replicas-to-write 0", "0", ""},
		{"--min-replicas-to-write 1 --min-slaves-max-lag 0", "0", ""},
		{"--min-replicas-to-write 9", "0", "10 or more"},
		{"--min-replicas-to-write 10", "10", ""},
		{"--min-replicas-to-write 10 --min-replicas-max-lag 0", "10", ""},
		{"--min-replicas-to-write 1 --replicated", "1", ""},
		{"--min-replicas-to-write 2 --replicated", "0", "majority"},
		{"--cluster-replica-no-failover yes --cluster", "no", "leader"},
		{"--import-mode yes", "no", "IMPORT"},
	} {
		args := strings.Fields(tt.args)
		name := strings.TrimPrefix(args[0], "--")
		c, err := Load(args, nil, nil)
		require.NoError(t, err, tt.args)
		assert.Equal(t, []Pair{{name, tt.value}}, c.Get(glob, name), tt.args)
		warnings := strings.Join(c.Warnings, "\n")
		assert.Equal(t, tt.warning != "", strings.Contains(warnings, "(flag "+args[0]+"): "), warnings)
		assert.Contains(t, warnings, tt.warning, tt.args)
	}
}

func TestABadValueOfASettingThatAReleaseSkippedIsOnlyAWarning(t *testing.T) {
	for _, line := range []string{"bf-error-rate 1", "bf-initial-size 0", "search-default-dialect 5",
		"slowlog-entry-max-argc 1", "slowlog-entry-max-string-len 0", "pipeline-order any",
		"skip-unknown-types maybe"} {
		name, value, _ := strings.Cut(line, " ")
		c, err := Load([]string{"duva.conf"}, nil, func(string) ([]byte, error) { return []byte(line), nil })
		require.NoError(t, err)
		assert.Equal(t, lookup(name).Default, lookup(name).text(c))
		assert.Regexp(t, "ignoring "+name+` \(duva.conf.*1\): expected `, strings.Join(c.Warnings, "\n"))
		_, err = c.Set(name, value)
		assert.Error(t, err)

		_, err = Load([]string{"duva.conf"}, nil, func(string) ([]byte, error) {
			return []byte(line + "requirepass secret"), nil
		})
		assert.ErrorContains(t, err, "requirepass", "a skipped line must not hide a password")
	}
}
