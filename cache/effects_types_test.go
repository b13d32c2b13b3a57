package cache

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache/typeconfig"
)

func TestEffectsOnTypesNeedNeitherClockNorSettings(t *testing.T) {
	const restored = " 0 ... REPLACE ABSTTL"
	settings := *typeconfig.Defaults()
	settings.Cuckoo.InitialSize, settings.Cuckoo.BucketSize = 64, 4
	const reserve = "CF.RESERVE c 64 BUCKETSIZE 4 MAXITERATIONS 20 EXPANSION 1"
	for _, tt := range []struct{ before, line, want string }{
		{"", "CF.RESERVE c 64", reserve},
		{"", "CF.ADD c x", "MULTI; " + reserve + "; CF.ADD c x; EXEC"},
		{"CF.ADD c x", "CF.ADD c y", "CF.ADD c y"},
		{"CF.ADD c x", "COPY c d", "RESTORE d" + restored},
		{"JSON.SET j $ 1", "COPY j d", "COPY j d"},
		{"", "TS.CREATE s", "RESTORE s" + restored},
		{"", "TS.ADD s * 1 RETENTION 5", "RESTORE s" + restored},
		{"TS.CREATE s", "TS.ADD s * 1 ON_DUPLICATE SUM", "TS.ADD s 1000 1 ON_DUPLICATE SUM"},
		{"TS.CREATE s", "TS.DECRBY s 2 LABELS a b", "ts.decrby s 2 TIMESTAMP 1000"},
		{"TS.ADD s 5 1", "TS.MADD s 5 2 s * 3 none 1 1 s 7 4", "TS.MADD s 1000 3 s 7 4"},
		{"TS.ADD s 5 1", "TS.MADD s 5 2", ""},
		{"TS.CREATE s; TS.CREATE d; TS.CREATERULE s d AGGREGATION sum 10; TS.ADD s 1 1", "TS.ADD s 11 1", "TS.ADD s 11 1"},
		{"", "ARSET a 0 x", "ARSET a 0 x"},
	} {
		tc, sink := newTappedClient(t)
		tc.all.SetTypeSettings(&settings)
		tc.all.Run(tc.batchOf(tt.before))
		sink.take()
		tc.all.Run(tc.batchOf(tt.line))
		assert.Equal(t, tt.want, sink.take(), tt.line)
	}
}
