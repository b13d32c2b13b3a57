package assess

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func failure(t *testing.T, target string) string {
	err := Run(target, "", io.Discard, io.Discard)
	require.Error(t, err)
	return err.Error()
}

// dyingServer returns the address of a server that answers the first command with info, and then ends the connection.
// Without info it answers nothing.
func dyingServer(t *testing.T, info string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		c, err := listener.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		_, _ = c.Read(make([]byte, 1024))
		if info != "" {
			fmt.Fprintf(c, "$%d\r\n%s\r\n", len(info), info)
		}
	}()
	return listener.Addr().String()
}

func TestTheRemedyForALostConnectionDependsOnWhetherItHasWorked(t *testing.T) {
	assert.Regexp(t, "needs rediss://.*cert=FILE&key=FILE", failure(t, "rediss://"+dyingServer(t, "")))
	assert.Contains(t, failure(t, "redis://"+dyingServer(t, "")), "needs rediss://")
	assert.Contains(t, failure(t, "redis://"+dyingServer(t, "# Keyspace\ndb0:keys=9")), "running, and try again")
}

func TestAReplicaThatHasNotSyncedIsNotCalledEmpty(t *testing.T) {
	const info = "# Keyspace\nrole:slave\nmaster_link_status:"
	assert.Contains(t, failure(t, "redis://"+dyingServer(t, info+"down")), "no link to its master")
	assert.Contains(t, report(t, "redis://"+dyingServer(t, info+"up"), patient), "It has no keys")
}

func TestTheProposedRightsCanBeGivenAndSuffice(t *testing.T) {
	address, c := startDuva(t)
	do(t, c, "SET a b")
	for _, rights := range []string{"~* +@read", "~other:* +@all"} {
		do(t, c, "ACL SETUSER name reset on >s3cret "+rights)
		target := "redis://name:s3cret@" + address
		_, rules, _ := strings.Cut(failure(t, target), "ACL SETUSER")
		do(t, c, "ACL SETUSER"+rules)
		assert.Contains(t, report(t, target, patient), "Duva would use")
	}
}

func TestAMissingPasswordIsToldFromAWrongOne(t *testing.T) {
	address, c := startDuva(t)
	do(t, c, "SET a b")
	do(t, c, "CONFIG SET requirepass s3cret")
	assert.Regexp(t, "requires a password: .*--requirepass-file FILE.*redis://:PASSWORD@", failure(t, address))
	assert.Contains(t, failure(t, "redis://:wrong@"+address), "check the password")
	assert.Contains(t, report(t, "redis://:s3cret@"+address, patient), "Duva would use")
}

func TestACompressedBackupIsToBeUnpacked(t *testing.T) {
	name := filepath.Join(t.TempDir(), "dump.rdb.gz")
	require.NoError(t, os.WriteFile(name, []byte("\x1f\x8b\x08 and so on"), 0o600))
	assert.Contains(t, failure(t, name), "decompress it")
}

func TestAProxyIsNamedAsACauseOfAClosedConnection(t *testing.T) {
	assert.Contains(t, failure(t, "redis://"+dyingServer(t, "")), "closed the connection after INFO. If it is a proxy")
}
