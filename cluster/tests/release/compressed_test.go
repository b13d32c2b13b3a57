package release

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/evict/hittest"
	"duva/cluster/level"
)

// editsLevel is that of 0.9.0, which stores the edits of compressed strings, and a leaf for each long hash value.
const editsLevel = 11

// recordCounts returns the numbers of rows and jobs. The files of earlier levels cover a list that is stored in several
// parts, so those with blocks can be smaller.
func recordCounts(at int) (rows, jobs int) {
	if at >= level.SnapshotBlocks {
		return 400, 400
	}
	return 1000, 5000
}

// writeRecords writes rows and a queue, and waits until each server has compressed them.
func writeRecords(at int, all ...*server) {
	compressedRows, compressedJobs := recordCounts(at)
	c, records := all[0].client(), hittest.NewRecords(1)
	defer c.Close()
	rows, jobs := []string{"MSET"}, []string{"RPUSH", "{a}queue"}
	for i := range compressedJobs {
		jobs = append(jobs, records.JSON(i, 32))
		if i < compressedRows {
			rows = append(rows, fmt.Sprint("{a}row:", i), records.JSON(i, 32))
		}
	}
	for _, command := range [][]string{rows, jobs} {
		all[0].must(c, command...)
	}
	for _, s := range all {
		s.awaitText([]string{"INFO", "duva"}, fmt.Sprint("compressed_values:", compressedRows+compressedJobs-2))
	}
	if at >= level.SnapshotBlocks { // the other forms and fields of a block's records
		all[0].must(c, "JSON.SET", "{a}row:document", "$", records.JSON(0, 32))
		all[0].must(c, "HSET", "{a}row:hash", "body", records.JSON(1, 32))
		all[0].must(c, "PEXPIREAT", "{a}row:1", strconv.Itoa(far))
	}
	if at >= editsLevel {
		page := strings.Join(jobs[:100], "\n")
		all[0].must(c, "SET", "{a}row:0", page)
		all[0].must(c, "SETRANGE", "{a}row:0", "70", "edited")
		all[0].must(c, "APPEND", "{a}row:0", "appended")
		all[0].must(c, "HSET", "{a}row:page", "expires", "-1", "body", page, "tag", "short", "draft", page[1:])
	}
}

// snapshotRecords writes the records, and then makes each server take a snapshot.
func snapshotRecords(at int, all ...*server) {
	writeRecords(at, all...)
	for _, s := range all {
		s.rewriteLog()
	}
}

// rewriteLog makes the server take a snapshot of each shard.
func (s *server) rewriteLog() {
	s.awaitText([]string{"BGREWRITEAOF"}, "started")
	s.awaitText([]string{"INFO", "persistence"}, "aof_rewrite_in_progress:0")
}

// digestOfRecords returns a line for all values that snapshotRecords has written.
func (s *server) digestOfRecords(at int) (line string) {
	compressedRows, _ := recordCounts(at)
	s.await(func() error { // leaders may change meanwhile
		r := reading{ClusterClient: s.client()}
		defer r.Close()
		all := text(r.get(words("MGET", compressedRows, "{a}row:%d")...)) + r.value("list", "{a}queue")
		if at >= level.SnapshotBlocks {
			all += text(r.get("JSON.GET", "{a}row:document")) + r.value("hash", "{a}row:hash")
			all += text(r.get("PEXPIRETIME", "{a}row:1"))
		}
		if at >= editsLevel {
			all += text(r.get("HMGET", "{a}row:page", "expires", "body", "tag", "draft"))
		}
		line = fmt.Sprintf("records: %d bytes, %.8x", len(all), sha256.Sum256([]byte(all)))
		return r.err
	})
	return line
}

// withCompressedSnapshot returns a server that has been killed, the path of its snapshot, and the digest of its keys.
// Most of the snapshot is one list.
func withCompressedSnapshot(t *testing.T) (s *server, snapshot, digest string) {
	s = newServers(t, t.TempDir(), 1)[0]
	s.restart("--appendonly", "yes", "--compression", "yes", "--enable-debug-command", "yes")
	snapshotRecords(editsLevel, s)
	s.await(func() error {
		names, _ := filepath.Glob(filepath.Join(s.dir, "snap/*/*.rdb"))
		if len(names) != 1 {
			return fmt.Errorf("the snapshots are %v", names)
		}
		snapshot = names[0]
		return nil
	})
	digest = s.says("DEBUG DIGEST")
	s.stop(syscall.SIGKILL)
	return s, snapshot, digest
}

func TestACompressedSnapshotIsRestoredAndRecovered(t *testing.T) {
	simtest.Slow(t)
	s, snapshot, digest := withCompressedSnapshot(t)
	fresh := func() *server { return newServers(t, t.TempDir(), 1)[0] }
	restored := fresh() // the snapshot has the same format as a dump.rdb with save-compressed
	restored.restart("--restore-from", snapshot, "--enable-debug-command", "yes")
	assert.Equal(t, digest, restored.says("DEBUG DIGEST"))
	recovered := func(status int) *server {
		out, next := filepath.Join(t.TempDir(), "all.rdb"), fresh()
		recoverIn(t, s.dir, status, out, "--from", s.dir)
		next.restart("--restore-from", out, "--enable-debug-command", "yes")
		return next
	}
	assert.Equal(t, digest, recovered(0).says("DEBUG DIGEST"))

	content, err := os.ReadFile(snapshot)
	require.NoError(t, err)
	content[len(content)*2/3] ^= 1
	require.NoError(t, os.WriteFile(snapshot, content, 0o600))
	assert.Equal(t, digest, recovered(4).says("DEBUG DIGEST"), "one bit is corrected")

	content[len(content)*2/3+1] ^= 1
	require.NoError(t, os.WriteFile(snapshot, content, 0o600))
	rest := recovered(4)
	assert.Equal(t, ":0", rest.says("EXISTS {a}queue"), "no part of the damaged list")
	assert.NotEqual(t, ":0", rest.says("DBSIZE"))
}
