//go:build interop

package schedule

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/backup/store/storetest"
	"duva/cluster/netio/outbound"
	"duva/cluster/tests/porttest"
	"duva/resp"
	"duva/resp/proctest"
)

func TestMain(m *testing.M) { porttest.Main(m) }

// BenchmarkBackup measures one backup of a million random values of 1,000 bytes, in a process without other work. Run
// it with -benchtime 1x.
func BenchmarkBackup(b *testing.B) {
	b.Run("directory", func(b *testing.B) {
		dir := b.TempDir()
		measureBackup(b, dir, "--backup-to", dir)
	})
	b.Run("seaweed", func(b *testing.B) {
		s3 := storetest.StartSeaweed(b)
		measureBackup(b, s3.CredentialsFile,
			"--backup-to", inBucket, "--s3-endpoint", s3.Endpoint, "--s3-credentials-file", s3.CredentialsFile)
	})
}

// measureBackup hides a path that backups need until the server is full.
func measureBackup(b *testing.B, needed string, settings ...string) {
	require.NoError(b, os.Rename(needed, needed+".away"))
	port := porttest.Free(b, 1)[0]
	cmd := exec.Command(porttest.Program(b), append(settings, "--port", strconv.Itoa(port), "--dir", b.TempDir(),
		"--save", "")...)
	defer proctest.Start(b, cmd).Kill()
	var conn net.Conn
	ask := func(args ...string) string {
		reply, _, err := outbound.Exchange(conn, resp.AppendCommandString(nil, args...), 1, 1<<20)
		require.NoError(b, err)
		return string(reply)
	}
	await := func(is func() bool) { require.Eventually(b, is, 5*time.Minute, 100*time.Millisecond) }
	await(func() bool {
		conn, _ = net.Dial("tcp", porttest.Address(port))
		return conn != nil && ask("DBSIZE") == ":0\r\n"
	})
	defer conn.Close()
	value, random := make([]byte, 1000), rand.NewChaCha8([32]byte{})
	for batch := range 1000 {
		args := []string{"MSET"}
		for i := range 1000 {
			_, _ = random.Read(value)
			args = append(args, fmt.Sprint("key:", 1000*batch+i), string(value))
		}
		require.Equal(b, "+OK\r\n", ask(args...))
	}
	proc := fmt.Sprintf("/proc/%d/", cmd.Process.Pid)
	figure := func(name string) float64 {
		status, _ := os.ReadFile(proc + "status")
		found := regexp.MustCompile(name + `:\s*([\d.]+)`).FindStringSubmatch(ask("INFO", "cpu", "backup") + string(status))
		n, _ := strconv.ParseFloat(found[1], 64)
		return n
	}
	ask("MEMORY", "PURGE")
	require.NoError(b, os.WriteFile(proc+"clear_refs", []byte("5"), 0)) // resets the peak
	resident, processor := figure("VmRSS"), figure("used_cpu_user")+figure("used_cpu_sys")
	require.NoError(b, os.Rename(needed+".away", needed))
	await(func() bool { return strings.Contains(ask("INFO", "backup"), "backup_last_keys:1000000") })
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(figure("backup_last_bytes")/1e6, "file-MB")
	b.ReportMetric(figure("backup_last_duration_ms")/1000, "s")
	b.ReportMetric(figure("used_cpu_user")+figure("used_cpu_sys")-processor, "cpu-s")
	b.ReportMetric((figure("VmHWM")-resident)*1024/1e6, "extra-MB")
}
