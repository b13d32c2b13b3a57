//go:build interop

package schedule

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/backup/store/storetest"
	"duva/cluster/netio/outbound"
	"duva/cluster/tests/porttest"
	"duva/resp"
	"duva/resp/proctest"
)

// BenchmarkStalledBucket replaces the keys of a full cache while the bucket throttles its backup. The cache must keep
// 95 % of its keys and the rule for RAM, and the backup must complete afterwards. Run it with -benchtime 1x.
func BenchmarkStalledBucket(b *testing.B) {
	hash := []string{"HSET", ""}
	for field := range 10 {
		hash = append(hash, strconv.Itoa(field), strings.Repeat("v", 2000))
	}
	b.Run("strings", func(b *testing.B) { measureStall(b, []string{"SET", "", strings.Repeat("v", 20_000)}) })
	b.Run("hashes", func(b *testing.B) { measureStall(b, hash) })
	b.Run("replicated", func(b *testing.B) { measureStall(b, hash, "--replicated", "--fsync", "no") })
}

// measureStall takes a command that writes 20 KB, and fills in its key.
func measureStall(b *testing.B, write []string, settings ...string) {
	const maxMemory = 256 << 20
	bucket, port := storetest.StartMock(b), porttest.Free(b, 1)[0]
	bucket.SetFault(func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
		storetest.Refuse(w, http.StatusServiceUnavailable, "SlowDown")
	})
	cmd := exec.Command(porttest.Program(b), append(settings, "--port", strconv.Itoa(port), "--dir", b.TempDir(),
		"--save", "", "--maxmemory", strconv.Itoa(maxMemory), "--maxmemory-policy", "allkeys-lru",
		"--backup-to", inBucket, "--s3-endpoint", bucket.Settings.Endpoint,
		"--s3-credentials-file", bucket.Settings.CredentialsFile)...)
	server := proctest.Start(b, cmd)
	defer server.Kill()
	proctest.AwaitSetUp(b, server.Printed(proctest.Ready))
	conn, err := net.Dial("tcp", porttest.Address(port))
	require.NoError(b, err)
	defer conn.Close()
	c := &filler{b: b, conn: conn, write: write}
	c.add(15_000)
	full := c.add(fillerBatch)

	var stalled atomic.Bool
	bucket.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
		if r.Method != http.MethodPut {
			serve(w, r)
			return
		}
		stalled.Store(true)
		storetest.Refuse(w, http.StatusServiceUnavailable, "SlowDown")
	})
	require.Eventually(b, stalled.Load, time.Minute, 10*time.Millisecond)
	kept := 100 * c.add(15_000) / full
	bucket.SetFault(nil)
	proctest.Await(b, server.Printed("backup taken"))

	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid))
	require.NoError(b, err)
	peak := 1024 * numberAfter(b, "VmHWM:", status)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(kept, "%-of-keys")
	b.ReportMetric(peak/(1<<20), "peak-MiB")
	assert.GreaterOrEqual(b, kept, 95.0)
	assert.LessOrEqual(b, peak, 1.4*maxMemory+50e6)
	assert.NotContains(b, server.Output(), "backup failed")
}

// filler adds keys to a server, in pipelines of fillerBatch writes.
type filler struct {
	b     *testing.B
	conn  net.Conn
	write []string
	added int
}

const fillerBatch = 50

// add adds keys, and returns the lowest DBSIZE meanwhile.
func (f *filler) add(keys int) (least float64) {
	least = float64(f.added + keys)
	for range keys / fillerBatch {
		var commands []byte
		for range fillerBatch {
			f.added++
			f.write[1] = strconv.Itoa(f.added)
			commands = resp.AppendCommandString(commands, f.write...)
		}
		replies, _, err := outbound.Exchange(f.conn, commands, fillerBatch, 1<<20)
		require.NoError(f.b, err)
		require.NotContains(f.b, string(replies), "-")
		size, _, err := outbound.Exchange(f.conn, resp.AppendCommandString(nil, "DBSIZE"), 1, 1<<20)
		require.NoError(f.b, err)
		least = min(least, numberAfter(f.b, ":", size))
	}
	return least
}

func numberAfter(b *testing.B, label string, text []byte) float64 {
	found := regexp.MustCompile(label + `\s*(\d+)`).FindSubmatch(text)
	require.NotNil(b, found, "%s", text)
	n, _ := strconv.ParseFloat(string(found[1]), 64)
	return n
}
