package node

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/findings"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/session"
	"duva/resp"
)

// echoCluster replies to each command with its arguments, after the turn in which it got the command.
type echoCluster struct{ noPeers }

func (echoCluster) Run(call *cache.Call, later func() func(func(*resp.Reply))) {
	text := strings.Join(sliceutil.Strings(call.Args), " ")
	later()(func(r *resp.Reply) { r.Simple(text) })
}

func (echoCluster) Info(section string) [][2]string { return [][2]string{{"about", section}} }
func (echoCluster) Memory() int64                   { return 1234567 }
func (echoCluster) Facts() *findings.Cluster        { return new(findings.Cluster) }

func (echoCluster) Time(now time.Time, _ time.Duration) time.Time { return now }

func TestTheClusterRunsItsCommands(t *testing.T) {
	n := startWith(t, nil)
	c := n.Connect("test", "test")
	c.Open()
	defer c.Close()
	do := func(line string) string { return strings.ReplaceAll(converse(c, line+"\r\n"), "\r\n", " ") }
	alone := "-" + errAlone + " "
	for _, line := range []string{"CLUSTER INFO", "CLUSTER HELP", "CLUSTER KEYSLOT a", "CLUSTER COUNTKEYSINSLOT 1", "READONLY", "ASKING"} {
		assert.Equal(t, alone, do(line), line)
	}
	assert.Equal(t, "*3 $6 master :0 *0 ", do("ROLE"))
	assert.Contains(t, do("INFO cluster"), "cluster_enabled:0 ")
	assert.Contains(t, do("HELLO 2"), "$10 standalone $4 role $6 master ")

	n = startOn(t, Ports{Cluster: echoCluster{}})
	c = n.Connect("test", "test")
	c.Open()
	defer c.Close()
	routes := &session.Routes{Member: true, Replica: true, Shards: make([]session.Route, n.layout.Shards)}
	n.shared.SetRoutes(routes)
	for _, line := range []string{"CLUSTER INFO", "cluster forget x", "ROLE", "FAILOVER", "REPLICAOF a 1", "SLAVEOF NO ONE"} {
		assert.Equal(t, "+"+line+" ", do(line))
	}
	assert.Contains(t, do("INFO memory"), "mem_replication_backlog:1234567 ")
	assert.Equal(t, ":12182 ", do("CLUSTER KEYSLOT foo"))
	assert.Equal(t, ":0 ", do("CLUSTER COUNTKEYSINSLOT 12182"))
	assert.Contains(t, do("CLUSTER HELP"), "+GETKEYSINSLOT slot count ")
	assert.Contains(t, do("CLUSTER HELP"), "+FORGET <node-id|host:port> ")
	assert.NotContains(t, do("CLUSTER HELP"), ":integer")
	assert.Equal(t, "+OK +OK +OK ", do("READONLY\r\nREADWRITE\r\nASKING"))
	assert.Contains(t, do("INFO cluster"), "cluster_enabled:1 about:cluster ")
	assert.Contains(t, metricsOf("# Cluster\r\ncluster_state:ok\r\ncluster_slots_fail:2\r\n", 0), "\nredis_cluster_slots_fail 2\n")
	assert.Contains(t, do("INFO replication"), "# Replication about:replication ")
	assert.Contains(t, do("INFO server"), "redis_mode:cluster ")
	assert.Contains(t, do("HELLO 2"), "$7 cluster $4 role $7 replica ")
}
