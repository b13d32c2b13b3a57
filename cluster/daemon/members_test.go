package daemon

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The nodes in join are addresses for documentation. --check only resolves them.
func TestProtectedModeRefusesAClusterAcrossHosts(t *testing.T) {
	const refusal, note = "protected mode rejects nodes on other hosts", "protected mode also rejects nodes"
	d := newDirectory(t)
	d.write("secret", "0123456789abcdef0123456789abcdef")
	check := func(join string, more ...string) (int, string) {
		flags := []string{"--check", "--dir", d.path, "--port", "0", "--bind", "*", "--replicated", "--join", join}
		return runOnce(t, append(flags, more...)...)
	}
	status, out := check("192.0.2.1:6379")
	assert.Equal(t, exitUsage, status)
	assert.Contains(t, out, refusal+", such as 192.0.2.1:6379")

	for _, remedy := range [][]string{
		{"--requirepass", "s3cret"}, {"--protected-mode", "no"}, {"--cluster-secret-file", d.path + "/secret"},
	} {
		_, out = check("192.0.2.1:6379", remedy...)
		assert.NotRegexp(t, refusal+"|"+note, out, remedy)
	}

	status, out = check("127.0.0.1:1")
	assert.Zero(t, status, out)
	assert.Contains(t, out, note)
}
