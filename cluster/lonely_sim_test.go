package cluster_test

import (
	"encoding/base64"
	"errors"
	"io/fs"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist/vfs"
	"duva/raft"
)

// lonely is a member that no other node answers. It is its own peer.Links.
type lonely struct {
	peer.Links
	*nodetest.World
	member     *cluster.Member
	sys        *actor.System
	timer      actor.Ref[func()]
	processors int // in use, of 4; 0: the member has not chosen yet
	busy       bool
	used       time.Duration // processor time
}

func (*lonely) Keep([]peer.Address)            {}
func (*lonely) Connections() []peer.Connection { return nil }
func (*lonely) Fault(raft.NodeID) string       { return "" }
func (*lonely) Line(string) peer.Line          { return nil }

func (l *lonely) Ask(_ string, _ []byte, timeout time.Duration, reply func(peer.Identity, []byte, error)) {
	actor.After(l.sys, timeout, l.timer, func() { reply(peer.Identity{}, nil, errors.New("no answer")) })
}

// Receive implements actor.Receiver, for the timeouts of Ask.
func (*lonely) Receive(f func()) { f() }

// runLonely runs a test with a member that has started with some settings a moment ago.
func runLonely(t *testing.T, f func(t *testing.T, l *lonely), settings ...string) {
	var byNode sync.Map // the seeds run at the same time
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		l := &lonely{sys: sys}
		l.timer = actor.Spawn[func()](sys, "timeouts", 1, l)
		m, err := cluster.Start(sys, cfg, cluster.Ports{
			Node: ports, Disk: ports.Disk, Client: "10.0.0.1:7000", Peer: "10.0.0.1:17000", Log: smallSegments,
			Links: func(peer.Handler) peer.Links { return l },
			Stop:  func(err error) { t.Error(err) },
			Processors: cluster.Processors{Most: 4, Set: func(n int) { l.processors = n }, Used: func() time.Duration {
				if l.busy {
					l.used += time.Second
				}
				return l.used
			}},
		})
		require.NoError(t, err)
		l.member = m
		byNode.Store(m.Node, l)
		ports.Loaded(nil)
		return m.Node
	}
	nodetest.Run(t, nodetest.Options{Settings: append(settings, "--shards", "2"), Seeds: 2, Node: start}, func(t *testing.T, w *nodetest.World) {
		found, _ := byNode.Load(w.Node)
		l := found.(*lonely)
		l.World = w
		w.RunFor(2 * time.Second)
		f(t, l)
	})
}

// send sends a command over a connection of its own.
func (l *lonely) send(args ...string) *nodetest.Pipeline { return l.Pipeline(args) }

// reply waits for the reply to a command, and returns "" if there is none within 15 seconds.
func (l *lonely) reply(p *nodetest.Pipeline) string {
	l.RunUntil(p.Done, 15*time.Second)
	return strings.Join(p.Replies, "")
}

func (l *lonely) do(args ...string) string { return l.reply(l.send(args...)) }

// The other nodes could not even decode such an entry.
func TestTextsThatAreFarTooLongAreRefused(t *testing.T) {
	runLonely(t, func(t *testing.T, l *lonely) {
		library := "#!lua name=long\nredis.register_function('f', function() return 1 end)\n--" + strings.Repeat("x", 2<<20)
		assert.Regexp(t, "^-ERR .*the limit is 2097152", l.do("FUNCTION", "LOAD", library))
		assert.Regexp(t, "^-ERR .*the limit is 65536", l.do("ACL", "SETUSER", strings.Repeat("u", 70_000)))
	}, "--cluster", "yes")
}

func TestEachOfTwoResetsGetsAReply(t *testing.T) {
	runLonely(t, func(t *testing.T, l *lonely) {
		first, second := l.send("CLUSTER", "RESET"), l.send("CLUSTER", "RESET")
		replies := []string{l.reply(first), l.reply(second)}
		assert.Contains(t, replies, "+OK")
		assert.NotContains(t, replies, "")
	}, "--cluster", "yes")
}

func TestAMeetThatIsReplacedGetsAReply(t *testing.T) {
	runLonely(t, func(t *testing.T, l *lonely) {
		meet := l.send("CLUSTER", "MEET", "10.0.0.3", "7000")
		l.RunFor(time.Second)
		assert.Equal(t, "+OK", l.do("CLUSTER", "RESET"))
		assert.Equal(t, "-ERR a later CLUSTER MEET or RESET has replaced this command", l.reply(meet))
	}, "--join", "10.0.0.2:7000")
}

// The server is empty when another one invites it, but a write is in its log already.
func TestAnInvitedServerKeepsAnAcknowledgedWrite(t *testing.T) {
	runLonely(t, func(t *testing.T, l *lonely) {
		var answer []byte
		l.Disk.Watch = func(_ int, what, _ string) {
			if what == "sync" {
				l.Disk.Watch = nil
				l.After(0, func() {
					l.member.Answer(peer.Identity{}, []byte(`{"Kind":"meet","Args":["10.0.0.2:7000"]}`), func(b []byte) { answer = b })
				})
				l.Spend(10 * time.Millisecond)
			}
		}
		require.Equal(t, "+OK", l.do("SET", "k", "v"))
		l.RunFor(time.Second)
		assert.Equal(t, `"v"`, l.do("GET", "k"))
		assert.Contains(t, string(answer), "-ERR the node is not an empty cluster of its own")
	}, "--cluster", "yes")
}

// The server has asked the address in join before the first reset. The question ends after the second one.
func TestAnswersToAnEarlierSearchAreIgnored(t *testing.T) {
	runLonely(t, func(t *testing.T, l *lonely) {
		l.RunFor(350 * time.Millisecond) // the third question has just left
		assert.Equal(t, "+OK", l.do("CLUSTER", "RESET"))
		assert.Equal(t, "+OK", l.do("CLUSTER", "RESET"))
		l.RunFor(2 * time.Second)
		assert.Equal(t, "+OK", l.do("SET", "k", "v"))
	}, "--join", "10.0.0.2:7000")
}

func TestAMemberTakesAllProcessorsAgainAfterAReset(t *testing.T) {
	runLonely(t, func(t *testing.T, l *lonely) {
		require.Equal(t, 1, l.processors)
		require.Equal(t, "+OK", l.do("CLUSTER", "RESET"))
		l.busy = true
		l.RunFor(time.Second)
		assert.Equal(t, 4, l.processors)
	}, "--cluster", "yes")
}

// Clients cannot send these, because package node checks their arguments.
func TestShortCommandsOfOtherNodesAreRefused(t *testing.T) {
	runLonely(t, func(t *testing.T, l *lonely) {
		for _, name := range []string{"failover", "forget", "drain", "factor", "level"} {
			var answer []byte
			l.After(0, func() {
				l.member.Answer(l.member.Self(), []byte(`{"Kind":"run","Args":["cluster","`+name+`"]}`), func(b []byte) { answer = b })
			})
			l.RunFor(time.Millisecond)
			assert.Contains(t, string(answer), "-ERR wrong number of arguments", name)
		}
	}, "--cluster", "yes")
}

// A node may still consider this one the leader of its meta group, although this one has been reset meanwhile.
func TestNodesOfOtherClustersChangeNothing(t *testing.T) {
	runLonely(t, func(t *testing.T, l *lonely) {
		user := topology.Entry{Kind: topology.UsersEntry, Texts: []topology.TextChange{{Text: topology.Text{Name: "app", Body: "on"}}}}
		for _, question := range []string{
			`{"Kind":"run","Args":["cluster","factor","1"]}`,
			`{"Kind":"users","Entry":"` + base64.StdEncoding.EncodeToString(topology.AppendEntry(nil, &user)) + `"}`,
		} {
			var answer []byte
			l.After(0, func() {
				l.member.Answer(peer.Identity{Repl: [20]byte{1}}, []byte(question), func(b []byte) { answer = b })
			})
			l.RunFor(time.Second)
			assert.Contains(t, string(answer), "-CLUSTERDOWN", question)
		}
		assert.Equal(t, `["default"]`, l.do("ACL", "USERS"))
	}, "--cluster", "yes")
}

// The report that lets the reset end the replicas does not show the proposal yet.
func TestAChangeJustBeforeAResetGetsAReply(t *testing.T) {
	runLonely(t, func(t *testing.T, l *lonely) {
		release := l.Delay("member", "replicas")
		change := l.send("CLUSTER", "FACTOR", "1")
		l.RunFor(time.Millisecond)
		reset := l.send("CLUSTER", "RESET")
		l.RunFor(200 * time.Millisecond)
		release()
		assert.Equal(t, "+OK", l.reply(reset))
		assert.Regexp(t, "^-UNKNOWN", l.reply(change))
	}, "--cluster", "yes")
}

func TestAResetWaitsForTheFileOfTheUsers(t *testing.T) {
	runLonely(t, func(t *testing.T, l *lonely) {
		require.Equal(t, "+OK", l.do("ACL", "SETUSER", "first"))
		release := l.Delay("member", "texts")
		l.send("ACL", "SETUSER", "second")
		l.RunFor(100 * time.Millisecond)
		reset := l.send("CLUSTER", "RESET")
		l.RunFor(500 * time.Millisecond)
		release()
		require.Equal(t, "+OK", l.reply(reset))
		l.RunFor(time.Second)
		_, err := vfs.ReadFile(l.Disk, "users", 1<<20)
		assert.ErrorIs(t, err, fs.ErrNotExist, "the users of the former cluster are on the disk")
		require.Equal(t, "+OK", l.do("ACL", "SETUSER", "third"))
		file, err := vfs.ReadFile(l.Disk, "users", 1<<20)
		require.NoError(t, err)
		assert.Contains(t, string(file), "third")
	}, "--cluster", "yes")
}
