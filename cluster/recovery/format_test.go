package recovery

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
	"duva/persist/rdb"
)

// fieldDeadlines returns the deadlines of all elements in an RDB file.
func fieldDeadlines(t *testing.T, file []byte) map[string]int64 {
	all := map[string]int64{}
	in := rdb.NewReader(bytes.NewReader(file), rdb.Options{Containers: true})
	for e, err := in.Next(); err != io.EOF; e, err = in.Next() {
		require.NoError(t, err)
		key := string(e.Key)
		require.NoError(t, visitElements(in, func(el rdb.Element) { all[key+" "+string(el.Text)] = el.Deadline }))
	}
	return all
}

func TestRecoveryHonorsDumpFormat(t *testing.T) {
	convert := func(file []byte, format, want string) []byte {
		job := jobFor(t, 0)
		job.Config.DumpFormat = format
		require.NoError(t, os.WriteFile(filepath.Join(job.Config.Recovery.From[0], "dump.rdb"), file, 0o600))
		_, err := Run(job)
		require.NoError(t, err)
		out, err := os.ReadFile(job.Config.Recovery.Out)
		require.NoError(t, err)
		assert.Equal(t, want, string(out[:len(want)]))
		assert.Equal(t, fieldDeadlines(t, file), fieldDeadlines(t, out), want)
		written, err := os.ReadDir(filepath.Dir(job.Config.Recovery.Out))
		require.NoError(t, err)
		assert.Len(t, written, 2, "only the file and its manifest remain")
		return out
	}
	read := func(name string) []byte {
		file, err := os.ReadFile("../../testdata/dumps/recent/" + name + ".rdb")
		require.NoError(t, err)
		return file
	}
	forRedis := convert(read("valkey-9.1-fieldttl"), config.FormatRedis, "REDIS0012")
	forValkey := convert(forRedis, config.FormatValkey, "VALKEY080")
	convert(forValkey, config.FormatValkey, "VALKEY080")
	convert(read("redis-8.8-stream"), config.FormatValkey, "REDIS0014")
}
