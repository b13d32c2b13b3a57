package importer

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
	"duva/resp"
)

func collecting(lost *[]Key) *Losses {
	return &Losses{Skip: true, Report: func(l *rdb.Loss) { *lost = append(*lost, Key{l.DB, l.Key}) }}
}

func TestAppendOnlyFilesLoseUnknownTypesOnlyOnRequest(t *testing.T) {
	unknown := new(rdb.Encoder).AppendModulePayload(nil, &rdb.Module{Name: "graphdata"})
	file := slices.Concat(resp.AppendCommand(nil, append(words("RESTORE a 0"), unknown)...),
		appendOnly("SET b old; COPY a b REPLACE; COPY a c DB 2; MOVE b 3; RENAME a d; SET a new; RENAME a e"))
	_, _, err := replayed(t, file)
	assert.ErrorContains(t, err, "skip-unknown-types yes")

	var lost []Key
	r := NewReplay(16, [2]uint64{1, 2}, 5000)
	r.Losses = collecting(&lost)
	preamble := new(rdb.Encoder).AppendModule([]byte("REDIS0014"), []byte("p"), &rdb.Module{Name: "graphdata"}, 0)
	file = slices.Concat(preamble, []byte{0xff}, make([]byte, 8), file)
	_, err = r.Read(bytes.NewReader(file), int64(len(file)))
	require.NoError(t, err)
	assert.Equal(t, []Key{{0, "p"}, {0, "a"}, {0, "b"}, {2, "c"}, {3, "b"}, {0, "d"}}, lost)
	var dump bytes.Buffer
	_, err = r.WriteDump(&dump, rdb.Header{})
	require.NoError(t, err)
	assert.Equal(t, []string{"0 SET e new"}, all(t, NewDump(&dump, int64(dump.Len()), false)))
}

func TestAnImportCopiesTheKeysThatASkippedValueMayReplace(t *testing.T) {
	var lost []Key
	p := NewPlan(commands, Target{Layout: layout, Level: 12})
	p.Losses = collecting(&lost)
	for _, line := range []string{"CF.ADD a x", "CF.ADD a y", "COPY a b REPLACE", "NEWSET s 1"} {
		jobs, err := p.Add(words(line), nil)
		require.NoError(t, err)
		assert.Empty(t, jobs, line)
	}
	assert.Equal(t, []Key{{0, "a"}}, lost)
	assert.Equal(t, []Key{{0, "a"}, {0, "b"}}, p.Aside())
	assert.Equal(t, "newset 1", p.Left(), "an unknown command may write a known type")
}
