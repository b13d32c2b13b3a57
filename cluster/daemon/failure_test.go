package daemon

import (
	"bytes"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAFailedStartupPrintsItsReasonOnce(t *testing.T) {
	t.Chdir(".")
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer busy.Close()
	_, taken, _ := net.SplitHostPort(busy.Addr().String())
	for _, tt := range []struct{ port, dump, want string }{
		{taken, "", "in use"},
		{"0", "REDIS0009\xff12345678", "checksum mismatch"},
	} {
		d := newDirectory(t)
		if tt.dump != "" {
			d.write("dump.rdb", tt.dump)
		}
		args := []string{"--dir", d.path, "--port", tt.port}
		var stdout, stderr bytes.Buffer
		assert.Equal(t, exitFailed, run(append(args, "--logfile", "server.log"), nil, &stdout, &stderr))
		assert.Equal(t, 1, strings.Count(stderr.String(), tt.want), stderr.String())

		_, out := runOnce(t, args...)
		assert.Equal(t, 1, strings.Count(out, tt.want), "without a logfile: %s", out)

		file, err := os.OpenFile(filepath.Join(d.path, "out"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		require.NoError(t, err)
		run(append(args, "--logfile", "out"), nil, &stdout, file)
		assert.Equal(t, 1, strings.Count(contents(t, d.path)[file.Name()], tt.want), "the logfile is standard error")

		stderr.Reset()
		run(args, nil, file, &stderr)
		assert.Contains(t, stderr.String(), tt.want, "standard output is redirected to a file")
		require.NoError(t, file.Close())

		stderr.Reset()
		run(args, nil, &stdout, &stderr)
		assert.Contains(t, stderr.String(), tt.want, "another program reads standard output")
	}
}
