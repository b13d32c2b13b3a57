//go:build processes

package processes

import (
	"fmt"
	"net"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

func TestProcessesRunASweepThatWaitsForItsTurnWhenItsClientCloses(t *testing.T) {
	const clients, keys = 6, 8000
	const purge = `local all = redis.call('KEYS', ARGV[1])
		if #all > 1e6 then return 0 end
		for _, key in ipairs(all) do redis.call('DEL', key) end
		return #all`
	port := porttest.Free(t, 1)[0]
	address := porttest.Address(port)
	// Such a machine has room for one large sweep.
	proctest.StartServer(t, proctest.Boot(t, 512<<20).Command(porttest.Program(t), "--port", strconv.Itoa(port),
		"--bind", "127.0.0.1", "--dir", t.TempDir(), "--maxmemory", "300mb", "--cluster", "--join", address,
		"--fsync", "no", "--redirect", "forward"))
	fill := []string{"MSET"}
	for i := range clients * keys {
		fill = append(fill, fmt.Sprint(i%clients, ":", i), "1")
	}
	proctest.AwaitSetUp(t, func() error {
		_, err := proctest.Ask(address, fill...)
		return err
	})
	var all []*proctest.Client
	for i := range clients {
		c := proctest.Connect(t, "tcp", address)
		require.NoError(t, c.Send([]string{"EVAL", purge, "0", fmt.Sprint(i, ":*")}))
		require.NoError(t, c.Conn.(*net.TCPConn).CloseWrite())
		all = append(all, c)
	}
	for _, c := range all {
		deleted, err := c.Receive()
		require.NoError(t, err)
		assert.EqualValues(t, keys, deleted.Int)
	}
}
