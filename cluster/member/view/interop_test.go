//go:build interop

package view

import (
	hexdigits "encoding/hex"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/cluster/topology"
	"duva/raft"
	"duva/resp"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

// redis is a redis-server with --cluster-enabled.
type redis struct {
	t    *testing.T
	port int
	conn *proctest.Client
}

func startRedis(t *testing.T) *redis {
	r := &redis{t: t, port: porttest.Free(t, 1)[0]}
	cmd := exec.Command(redistest.Redis(t), "--port", fmt.Sprint(r.port), "--bind", "127.0.0.1", "--cluster-enabled", "yes",
		"--cluster-node-timeout", "600000", "--save", "", "--dir", t.TempDir())
	proctest.StartServer(t, cmd)
	r.conn = proctest.Connect(t, "tcp", porttest.Address(r.port))
	return r
}

func (r *redis) until(done func() bool) {
	r.t.Helper()
	proctest.AwaitSetUp(r.t, func() error {
		if !done() {
			return errors.New("redis-server takes too long")
		}
		return nil
	})
}

// do returns the reply to a command, as it was sent.
func (r *redis) do(command string) string {
	_, err := fmt.Fprintf(r.conn, "%s\r\n", command)
	require.NoError(r.t, err)
	reply, err := proctest.ReadReply(r.conn.In)
	require.NoError(r.t, err)
	return string(reply)
}

func (r *redis) text(command string) string {
	v, _, err := resp.Decode([]byte(r.do(command)))
	require.NoError(r.t, err)
	return strings.TrimPrefix(string(v.Text), "txt:")
}

// changing matches the parts of replies that differ from moment to moment: offsets, times, epochs and lengths.
var changing = regexp.MustCompile(`(replication-offset\r\n:|master\r\n:|connected\r\n:|slave \S+ |master - |\d{5}\r\n\$)\d+( \d+ \d+)?(\r\n\d+)?|[$=]\d+\r\n`)

// TestRepliesAgreeWithRedis compares the replies of a master and its replica, which have all slots.
func TestRepliesAgreeWithRedis(t *testing.T) {
	servers := []*redis{startRedis(t), startRedis(t)}
	require.Equal(t, "+OK\r\n", servers[0].do("CLUSTER ADDSLOTSRANGE 0 16383"))
	require.Equal(t, "+OK\r\n", servers[1].do(fmt.Sprintf("CLUSTER MEET 127.0.0.1 %d", servers[0].port)))
	master := servers[0].text("CLUSTER MYID")
	servers[1].until(func() bool { return servers[1].do("CLUSTER REPLICATE "+master) == "+OK\r\n" })
	servers[1].until(func() bool {
		return strings.Contains(servers[1].text("INFO replication"), "master_link_status:up") &&
			strings.Contains(servers[1].text("CLUSTER INFO"), "cluster_state:ok") &&
			strings.Contains(servers[0].text("INFO replication"), "state=online") &&
			strings.Contains(servers[0].text("CLUSTER SLOTS")+servers[0].do("CLUSTER SHARDS"), "replica") &&
			!strings.Contains(servers[0].do("CLUSTER SHARDS")+servers[1].do("CLUSTER SHARDS"), "loading")
	})

	s := State{Topology: &topology.Topology{Version: 1, Shards: make([]topology.Shard, 1)}, Nodes: map[raft.NodeID]Node{}}
	var selves []topology.Member
	for _, r := range servers {
		m := topology.Member{Client: fmt.Sprintf("127.0.0.1:%d", r.port), Peer: fmt.Sprintf("127.0.0.1:%d", r.port+10000)}
		_, err := hexdigits.Decode(m.ID[:], []byte(r.text("CLUSTER MYID")))
		require.NoError(t, err)
		selves = append(selves, m)
		s.Nodes[m.ID] = Node{Linked: true}
		s.Topology.Shards[0].Want = append(s.Topology.Shards[0].Want, topology.Want{Node: m.ID, Voter: true})
	}
	s.Shards = []Shard{{selves[0].ID, true}}
	s.Topology.Members = slices.SortedFunc(slices.Values(selves), func(a, b topology.Member) int { return topology.Compare(a.ID, b.ID) })

	for proto := int8(2); proto <= 3; proto++ {
		for i, r := range servers {
			r.do(fmt.Sprint("HELLO ", proto))
			s.Self = selves[i]
			for _, command := range []string{"CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER NODES", "CLUSTER REPLICAS " + master, "CLUSTER REPLICAS x",
				"CLUSTER SLAVES " + hex(selves[1].ID), "CLUSTER COUNT-FAILURE-REPORTS " + master, "CLUSTER COUNT-FAILURE-REPORTS x", "CLUSTER MYID", "ROLE"} {
				out := &resp.Reply{Proto: proto}
				args := [][]byte{}
				for _, word := range strings.Fields(command) {
					args = append(args, []byte(word))
				}
				require.True(t, New(s).Run(args, out))
				normal := func(reply string) string {
					reply = changing.ReplaceAllString(reply, "$1#")
					if command == "CLUSTER NODES" { // Redis does not sort them
						lines := strings.Split(strings.Replace(strings.Replace(reply, "#", "#\n", 1), "\ntxt:", "\n", 1), "\n")
						slices.Sort(lines)
						reply = strings.Join(lines, "\n")
					}
					return reply
				}
				theirs, ours := normal(r.do(command)), normal(string(out.Buf))
				if command == "CLUSTER SLOTS" { // the first row has one slot, and the second row has the others
					theirs = strings.Replace(strings.TrimPrefix(theirs, "*1\r\n"), ":16383", ":0", 1)
					ours = strings.TrimPrefix(ours, "*2\r\n")
					ours = ours[:min(len(ours), len(theirs))]
				}
				assert.Equal(t, theirs, ours, "%s on server %d, RESP%d", command, i, proto)
			}
		}
	}

	for section, ours := range map[string][][2]string{"CLUSTER INFO": New(s).Info(), "INFO replication": New(s).Replication()} {
		for line := range strings.Lines(servers[1].text(section)) {
			name, _, field := strings.Cut(line, ":")
			known := slices.ContainsFunc(ours, func(f [2]string) bool { return f[0] == name })
			assert.True(t, known || !field || foreignFields.MatchString(name), "%s has no %s", section, name)
		}
	}
}

// foreignFields count the work of Redis's own protocols between nodes.
var foreignFields = regexp.MustCompile(`_messages_|_slot_migration_|_sync_buffer_|_sync_attempts|^master_(link_up_since_seconds|client_io_thread)|^total_disconnect_time`)
