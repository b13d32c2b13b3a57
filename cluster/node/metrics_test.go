package node

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestEachErrorHasOneValidLabelWhateverItsBytes(t *testing.T) {
	info := "# Errorstats\r\n"
	for _, code := range []string{"René", "Ren\xe9", "Ren\xe8", "a:b", "a:count=9,", `q"\`} {
		info += "errorstat_" + code + ":count=2\r\n"
	}
	var got []string
	for line := range strings.Lines(metricsOf(info, 0)) {
		if sample, ok := strings.CutPrefix(line, "redis_errors_total"); ok {
			got = append(got, strings.TrimSpace(sample))
		}
	}
	assert.Equal(t, []string{`{err="René"} 2`, "{err=\"Ren\ufffd\"} 4", `{err="a:b"} 2`, `{err="a:count=9,"} 2`, `{err="q\"\\"} 2`}, got)
}

func TestTheProgressOfACatchUpIsAMetric(t *testing.T) {
	assert.Contains(t, metricsOf("# Replication\r\ncatch_up_entries:7\r\n", 0), "\nduva_catch_up_entries 7\n")
}

func TestTheMetricOfReplicasCountsAllCopiesOfAReplicatedNode(t *testing.T) {
	assert.Contains(t, metricsOf("connected_slaves:0\r\nreplicated_copies:2\r\n", 0), "_connected_slaves 2\n")
}

func TestTheUsualAlertsFindTheSettingsByWhichTheyDivide(t *testing.T) {
	text := metricsOf("maxclients:7\r\nmaxmemory:9\r\n", 0)
	assert.Contains(t, text, "\nredis_config_maxclients 7\n")
	assert.Contains(t, text, "\nredis_config_maxmemory 9\n")
}
