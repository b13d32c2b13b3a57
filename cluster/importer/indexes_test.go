package importer

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/indexset"
	"duva/persist/rdb"
	"duva/resp"
)

func TestADumpCreatesItsIndexes(t *testing.T) {
	set, err := new(indexset.Set).WithText(resp.AppendCommandString(nil, "FT.CREATE", "docs", "SCHEMA", "n", "NUMERIC"))
	require.NoError(t, err)
	file := set.File(rdb.Header{Aux: []rdb.Aux{{Name: "duva-index", Value: "6"}}}) // the backup of a cluster has the index of each log
	for replace, want := range map[bool]string{false: "FT.CREATE docs SCHEMA n NUMERIC;", true: "FT.DROPINDEX docs;FT.CREATE docs SCHEMA n NUMERIC;"} {
		got, d := "", NewDump(bytes.NewReader(file), int64(len(file)), replace)
		for _, args, err := d.Next(); err != io.EOF; _, args, err = d.Next() {
			require.NoError(t, err)
			got += string(bytes.Join(args, []byte(" "))) + ";"
		}
		assert.Equal(t, want, got)
	}
}
