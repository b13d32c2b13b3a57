package netio

import (
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/config"
)

func TestJoinWarningsResolveHostNames(t *testing.T) {
	hosts := map[string][]netip.Addr{
		"a":     {netip.MustParseAddr("::ffff:192.0.2.1")},
		"b":     {netip.MustParseAddr("192.0.2.2")},
		"local": {netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("::1")},
		"own":   {netip.MustParseAddr("127.0.1.1")}, // a machine's own name, as Debian resolves it
	}
	const loopback, twoNodes, clusterPort = "bind has only loopback", "with two nodes", "this node's cluster port"
	for flags, want := range map[string]string{
		"--join a:6379,b:6379,c:6379":                           loopback,
		"--join unresolved:6379":                                loopback,
		"--bind own --join own:6379,a:6379,b:6379":              loopback,
		"--bind 127.0.0.1 -::1 --join a:6379@7000":              loopback,
		"--join local:6379,local:6380,local:6381":               "",
		"--bind 127.0.0.1 -a --join a:6379,b:6379,c:6379":       "",
		"--bind 192.0.2.1 --join a:6379,b:6379":                 twoNodes,
		"--bind * --join own:6379,b:6379":                       twoNodes,
		"--bind * --cluster-announce-ip c --join b:6379,c:6379": twoNodes,
		"--bind 192.0.2.3 --join a:6379,b:6379":                 "",
		"--bind 127.0.0.3 --join 127.0.0.1:6379,127.0.0.2:6379": "",
		"--bind 192.0.2.3 --join a:16379":                       clusterPort,
		"--bind a --join a:16379,b:6379,c:6379":                 clusterPort,
		"--bind a --join a:6379,b:16379,c:6379":                 "",
		"--bind a --join b:16379@26379":                         "",
	} {
		cfg, err := config.Load(strings.Fields(flags), nil, nil)
		require.NoError(t, err, flags)
		got := joinCheck{cfg, func(name string) []netip.Addr { return hosts[name] }}.warnings(false)
		if want == "" {
			assert.Empty(t, got, flags)
		} else if assert.Len(t, got, 1, flags) {
			assert.Contains(t, got[0], want, flags)
		}
	}
}

func TestARefusedConnectionToANodeMentionsBind(t *testing.T) {
	_, err := net.Dial("tcp", porttest.Address(porttest.Free(t, 1)[0]))
	require.Error(t, err)
	assert.ErrorContains(t, reasonOf(err), "its bind setting")
}
