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

func TestAProtectionThatDuvaCannotHonorPreventsStartup(t *testing.T) {
	for args, refusal := range map[string]string{
		"--min-slaves-to-write 1":                                           "majority",
		"--min-replicas-to-write 9":                                         "10 or more",
		"--min-replicas-to-write 2 --replicated":                            "majority",
		"--min-replicas-to-write 1 --cluster --replication-factor 2":        "majority",
		"--cluster-slave-no-failover yes --cluster":                         "leader",
		"--import-mode yes":                                                 "IMPORT",
		"--import-mode":                                                     "IMPORT",
		"--import-mode no --import-mode yse":                                "IMPORT",
		"--import-mode yes --import-mode false":                             "",
		"--cluster-replica-no-failover yes":                                 "", // no effect in Redis either
		"--min-replicas-to-write 1 --min-replicas-to-write 0":               "",
		"--min-replicas-to-write 1 --min-slaves-max-lag 0":                  "",
		"--min-replicas-to-write 10":                                        "",
		"--min-replicas-to-write 1 --replicated":                            "",
		"--min-replicas-to-write 2 --replicated --join a:1,b:1,c:1,d:1,e:1": "",
	} {
		_, err := Load(strings.Fields(args), nil, nil)
		if refusal == "" {
			assert.NoError(t, err, args)
		} else {
			assert.ErrorContains(t, err, refusal, args)
		}
	}
	assert.ErrorContains(t, faults(t, nil, []string{"DUVA_IMPORT_MODE=yes"}, nil), "(DUVA_IMPORT_MODE)")
	assert.True(t, load(t, "--min-replicas-to-write", "10", "--min-replicas-max-lag", "0").RefusesWrites())
}

func TestCheckReportsThatASmallClusterHonorsMinReplicas(t *testing.T) {
	flags := []string{"--replicated", "--min-replicas-to-write", "1"}
	assert.Contains(t, strings.Join(load(t, flags...).Notes, "\n"), "NOREPLICAS")
	assert.Empty(t, load(t, append(flags, "--join", "a:1,b:1,c:1")...).Notes)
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
