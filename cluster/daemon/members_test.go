package daemon

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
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

func TestCheckNotesWhatChangesForTheClientsOfARunningMember(t *testing.T) {
	simtest.Slow(t)
	for mode, test := range map[string]struct {
		use  []string
		note string
	}{
		"--cluster":    {[]string{"SSUBSCRIBE", "{prices}:topic"}, "Redisson uses plain channels"},
		"--replicated": {[]string{"SENTINEL", "MASTERS"}, "Sentinel lists no replicas"},
	} {
		t.Run(mode, func(t *testing.T) {
			d, ports := newDirectory(t), porttest.Free(t, 2)
			flags := []string{mode, "--port", strconv.Itoa(ports[0]), "--cluster-port", strconv.Itoa(ports[1])}
			defer startFolder(t, append(flags, "--dir", d.path)...)()
			address := porttest.Address(ports[0])
			proctest.AwaitSetUp(t, func() error {
				if reply, err := proctest.Ask(address, "SET", "k", "v"); err != nil || reply.Err() != "" {
					return fmt.Errorf("SET replies %v (error: %v)", reply, err)
				}
				return nil
			})
			_, out := d.checkStrictly(flags...)
			assert.NotContains(t, out, test.note)

			reply, err := proctest.Connect(t, "tcp", address).Do(test.use...)
			require.NoError(t, err)
			require.Empty(t, reply.Err())
			_, out = d.checkStrictly(flags...)
			assert.Contains(t, out, test.note)
		})
	}
}
