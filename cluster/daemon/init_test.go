package daemon

import (
	"bufio"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
)

// startFolder starts the program with exactly these arguments. stop ends it through --do.
func startFolder(t *testing.T, args ...string) (stop func()) {
	t.Chdir("/")
	out, in := io.Pipe()
	p := &program{ended: make(chan struct{})}
	go func() {
		p.status = run(args, nil, in, in)
		_ = in.Close()
	}()
	lines := bufio.NewScanner(io.TeeReader(out, &p.said))
	require.NotEmpty(t, listening(lines), p.said.String())
	go p.read(lines)
	return func() {
		runOnce(t, append(args, "--do", "SHUTDOWN", "SAVE")...)
		<-p.ended
	}
}

func TestAFolderOfInitWorksWhereverItIsMoved(t *testing.T) {
	made, state, port := filepath.Join(t.TempDir(), "made"), t.TempDir(), strconv.Itoa(porttest.Free(t, 1)[0])
	status, out := runOnce(t, "--init", made, "--port", port, "--maxmemory", "50mb", "--http-port", "0")
	require.Zero(t, status, out)
	folder := filepath.Join(t.TempDir(), "another place")
	require.NoError(t, os.Rename(filepath.Join(made, "localhost-"+port), folder))
	file := filepath.Join(folder, "duva.conf")
	data := filepath.Join(folder, "data")
	status, out = runOnce(t, file, "--check")
	assert.Zero(t, status, out)

	stop := startFolder(t, file, "--state-dir", state) // as the systemd unit does
	_, out = runOnce(t, file, "--do", "CONFIG", "GET", "maxmemory")
	assert.Contains(t, out, "52428800")
	runOnce(t, file, "--do", "SET", "k", "kept")
	stop()
	assert.NoDirExists(t, data)
	require.NoError(t, os.Rename(filepath.Join(state, "dump.rdb"), filepath.Join(folder, "dump.rdb")))
	status, out = runOnce(t, file, "--check")
	require.Zero(t, status, out)
	assert.Contains(t, out, "dir is "+folder, "a new duva.conf in a folder of 0.6.0")
	stop = startFolder(t, file)
	_, out = runOnce(t, file, "--do", "GET", "k")
	assert.Equal(t, "kept\n", out)
	stop()
	_, out = runOnce(t, file, "--state-dir", state, "--check")
	assert.Contains(t, out, state+" has no data, but "+folder+" does")
	require.NoError(t, os.Remove(filepath.Join(folder, "dump.rdb")))

	startFolder(t, file)()
	assert.FileExists(t, filepath.Join(data, "dump.rdb"))
	t.Chdir(filepath.Dir(folder))
	_, out = runOnce(t, "another place/duva.conf", "--check")
	assert.Equal(t, "the settings are valid\n", out)

	status, out = runOnce(t, file, "--state-dir", state, "--check")
	assert.Equal(t, exitUsage, status, "the service must not begin without the keys of the earlier start")
	assert.Contains(t, out, state+" has no data, but "+data+" does")
}

func TestAFolderOfInitStartsIfItsPresetHTTPPortIsTaken(t *testing.T) {
	exporter, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer exporter.Close()
	port, taken := strconv.Itoa(porttest.Free(t, 1)[0]), strconv.Itoa(exporter.Addr().(*net.TCPAddr).Port)
	settings := func(flags ...string) string {
		made := t.TempDir()
		status, out := runOnce(t, append(flags, "--init", made, "--port", port)...)
		require.Zero(t, status, out)
		return filepath.Join(made, "localhost-"+port, "duva.conf")
	}
	startFolder(t, settings(), "--http-port", taken)()

	status, out := runOnce(t, settings("--http-port", taken))
	assert.NotZero(t, status, "the operator has asked --init for this port")
	assert.Contains(t, out, "another program is listening")
}
