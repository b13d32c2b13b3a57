//go:build interop

package interop

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cluster/importer"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

var (
	replicaRounds = flag.Int("replica.rounds", 100, "rounds of some 100 random writes for each replica")
	replicaSeed   = flag.Uint64("replica.seed", 1, "the seed of these writes")
)

// realReplica is a Redis or a Valkey.
type realReplica struct {
	*testNode
	dir    string
	master *testNode
}

func startReplica(t testing.TB, program string, settings ...string) *realReplica {
	addr, dir := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: porttest.Free(t, 1)[0]}, t.TempDir()
	settings = append([]string{"--bind", "127.0.0.1", "--port", strconv.Itoa(addr.Port), "--dir", dir, "--save", "",
		"--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes"}, settings...)
	proctest.StartServer(t, exec.Command(program, settings...))
	return &realReplica{testNode: &testNode{t: t, network: "tcp", addr: addr}, dir: dir}
}

// withBothReplicas runs a test with Redis and with Valkey.
func withBothReplicas(t *testing.T, test func(t *testing.T, r *realReplica, valkey bool)) {
	t.Run("redis", func(t *testing.T) { test(t, startReplica(t, redistest.Redis(t)), false) })
	t.Run("valkey", func(t *testing.T) { test(t, startReplica(t, redistest.Valkey(t)), true) })
}

// infoField returns a field of INFO.
func (n *testNode) infoField(section, name string) string {
	return importer.Facts(n.ask("INFO", section))[name]
}

// await is until for a condition that takes some time, during which the servers need the processors.
func (n *testNode) await(what string, ok func() bool) {
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	n.until(what, func() bool {
		<-tick.C
		return ok()
	})
}

func (r *realReplica) replicaOf(master *testNode) {
	host, port, _ := net.SplitHostPort(master.addr.String())
	require.Equal(r.t, "+OK\r\n", r.ask("REPLICAOF", host, port))
	r.master = master
}

// catchUp waits as the manual says.
func (r *realReplica) catchUp() {
	r.await("a link", func() bool { return r.infoField("replication", "master_link_status") == "up" })
	offset := must(strconv.Atoi(r.master.infoField("replication", "feed_offset")))
	r.await("the offset", func() bool {
		return must(strconv.Atoi(r.infoField("replication", "slave_repl_offset"))) >= offset
	})
}

// mirrors checks that the replica gets the keys of its master. They may differ while keys expire.
func (r *realReplica) mirrors(after [][]string) {
	var want, got []string
	for range 300 {
		r.catchUp()
		want, got = mirroredKeys(r.master.control), mirroredKeys(r.control)
		if slices.Equal(want, got) {
			break
		}
	}
	require.Equal(r.t, want, got, "after %.60q", after)
	if r.infoField("stats", "unexpected_error_replies") != "0" {
		require.Fail(r.t, "the replica has refused a write", "%s after %.60q", r.ask("INFO", "errorstats"), after)
	}
}

func newWriteDraw(valkey bool) *writeDraw {
	d := &writeDraw{Rand: rand.New(rand.NewPCG(*replicaSeed, 0)), patterns: writePatterns(commonWrites)}
	if !valkey {
		d.patterns = append(d.patterns, writePatterns(redisWrites)...)
	}
	return d
}

func TestTheWritesForReplicasCoverEachCommand(t *testing.T) {
	d, table, drawn := newWriteDraw(false), cache.NewTable(cache.Commands), map[*cache.Command]bool{}
	for _, pattern := range slices.Repeat(append(d.patterns, writePatterns(rareWrites)...), 50) {
		args := append(d.expand(pattern), "")
		drawn[table.Find([][]byte{[]byte(args[0]), []byte(args[1])})] = true
	}
	for _, cmd := range table.All() {
		if cmd.Flags&cache.Write != 0 && cmd.TypeNoun() == "" && !strings.HasPrefix(cmd.Name, "restore-") {
			assert.True(t, drawn[cmd], cmd.Name)
		}
	}
}

// evictSome writes more than maxmemory.
func evictSome(n *testNode) {
	c := n.dial()
	c.do("SELECT", "2")
	for i := 0; n.infoField("stats", "evicted_keys") == "0" || i%20 != 0; i++ {
		require.Equal(n.t, "+OK\r\n", c.do("SET", fmt.Sprint("filler", i), strings.Repeat("x", 100<<10)))
	}
}

var mirroredSettings = []string{"--enable-debug-command", "yes", "--hz", "100", "--stream-node-max-entries", "3",
	"--maxmemory", "12mb", "--maxmemory-policy", "allkeys-random"}

func TestAReplicaMirrorsRandomWrites(t *testing.T) {
	withBothReplicas(t, func(t *testing.T, r *realReplica, valkey bool) {
		n, d := startNode(t, "tcp", mirroredSettings...), newWriteDraw(valkey)
		c := n.dial()
		for range 10 {
			d.round(c)
		}
		c.do("HSETEX", "dumped", "EX", "5000", "FIELDS", "1", "f", "v") // Valkey has its own format for this
		r.replicaOf(n)
		for i := range *replicaRounds {
			if i == *replicaRounds/2 {
				require.Equal(t, ":1\r\n", n.ask("CLIENT", "KILL", "TYPE", "replica"))
			}
			n.ask("DEBUG", "SET-ACTIVE-EXPIRE", d.one("0", "1"))
			sent := d.round(c)
			n.ask("DEBUG", "SET-ACTIVE-EXPIRE", "1")
			r.mirrors(sent)
		}
		evictSome(n)
		r.mirrors(nil)
		assert.Equal(t, "1", n.infoField("stats", "sync_full"))
		assert.Equal(t, "1", n.infoField("stats", "sync_partial_ok"))
	})
}

// startThree starts three replicated nodes. The first one leads.
func startThree(t testing.TB, settings ...string) []*process {
	settings = slices.Concat(settings, []string{"--replicated", "--fsync", "no"})
	leader := startProcess(t, settings...)
	settings = append(settings, "--join", leader.addr.String())
	all := []*process{leader, startProcess(t, settings...), startProcess(t, settings...)}
	for _, p := range all {
		p.await("three complete replicas", func() bool {
			return strings.Count(p.ask("CLUSTER", "MEMBERS"), "slave ") == 2 && p.ask("CLUSTER", "MOVES") == "*0\r\n"
		})
	}
	return all
}

func TestReplicasFollowThroughAFailover(t *testing.T) {
	nodes, d := startThree(t, mirroredSettings...), newWriteDraw(true)
	replicas := []*realReplica{startReplica(t, redistest.Redis(t)), startReplica(t, redistest.Valkey(t))}
	clients := []*testClient{nodes[1].dial(), nodes[2].dial(), nodes[0].dial()}
	for i, r := range replicas {
		r.replicaOf(nodes[1+i].testNode)
	}
	for i := range *replicaRounds / 2 {
		if i == *replicaRounds/4 {
			clients[2].send(strings.Repeat(request("INCR", "in flight"), 2000))
			clients[2].read()
			nodes[0].Kill()
			clients = clients[:2]
		}
		sent := d.round(clients[i%len(clients)])
		for _, r := range replicas {
			r.mirrors(sent)
		}
	}
	evictSome(nodes[1].testNode)
	for _, r := range replicas {
		r.mirrors(nil)
		assert.Equal(t, "1", r.master.infoField("stats", "sync_full"))
	}
}

func TestAReplicaMirrorsLongCommandsAndServedClients(t *testing.T) {
	withBothReplicas(t, func(t *testing.T, r *realReplica, _ bool) {
		n := startNode(t, "tcp", "--enable-debug-command", "yes", "--requirepass", "secret")
		c, waiter := n.dial(), n.dial()
		for _, auth := range []func(...string) string{n.ask, c.do, waiter.do} {
			auth("AUTH", "secret")
		}
		n.ask(strings.Fields("ACL SETUSER follower on >word %R~* +psync +replconf +ping")...)
		r.ask("CONFIG", "SET", "masteruser", "follower", "masterauth", "word")
		library := "#!lua name=%s\nredis.register_function('%[1]s', function() return %d end)"
		n.ask("FUNCTION", "LOAD", fmt.Sprintf(library, "old", 1))
		r.replicaOf(n)
		r.catchUp()
		assert.Contains(t, r.ask("FUNCTION", "LIST"), "old")

		numbers := make([]string, 50_000)
		for i := range numbers {
			numbers[i] = strconv.Itoa(i)
		}
		waiter.send(request("BLMOVE", "l", "taken", "LEFT", "LEFT", "0"))
		n.await("a blocked client", func() bool { return n.infoField("clients", "blocked_clients") == "1" })
		for _, line := range writePatterns(`SADD a ...; ZADD z ...; HSET h ...; RPUSH l ...; SUNIONSTORE b a; SPOP a 25000
			MULTI; SDIFFSTORE c b a; COPY z y; EXEC; SPOP b 50000; ZREMRANGEBYSCORE z 10 45000; LREM l 0 7
			HEXPIRE h 5000 FIELDS 1 2; HPERSIST h FIELDS 50000 ...; FUNCTION DELETE old`) {
			line = strings.Replace(line, "...", strings.Join(numbers, " "), 1)
			require.Empty(t, decoded(c.do(strings.Fields(line)...)).Err())
		}
		n.ask("FUNCTION", "LOAD", fmt.Sprintf(library, "new", 2))
		n.ask("FUNCTION", "LOAD", "REPLACE", fmt.Sprintf(library, "new", 3))
		r.catchUp()
		assert.Equal(t, n.ask("DEBUG", "DIGEST"), r.ask("DEBUG", "DIGEST"))
		assert.Equal(t, n.ask("FUNCTION", "LIST", "WITHCODE"), r.ask("FUNCTION", "LIST", "WITHCODE"))
		assert.Equal(t, ":1\r\n", r.ask("LLEN", "taken"))
	})
}

// A replica that is behind must not expire keys and fields that its master has renewed in time.
func TestAReplicaThatIsBehindKeepsRenewedKeys(t *testing.T) {
	wallClock = func() time.Time { return time.Now().Add(-time.Hour) }
	defer func() { wallClock = nil }()
	withBothReplicas(t, func(t *testing.T, r *realReplica, _ bool) {
		n := startNode(t, "tcp")
		run := func(lines, suffix string) {
			for _, line := range writePatterns(strings.ReplaceAll(lines, "#", suffix)) {
				require.Empty(t, decoded(n.ask(strings.Fields(line)...)).Err(), line)
			}
		}
		const create = `SET s# 1 EX 600; HSETEX h# EX 600 FIELDS 3 a 1 b 2 c 3; RPUSH l# a; EXPIRE l# 600`
		const renew = `INCR s#; PERSIST s#; COPY h# g#; HINCRBY h# a 1; HPERSIST h# FIELDS 2 a c
			HEXPIRE h# 9000 FIELDS 1 b; HPERSIST g# FIELDS 3 a b c; RPUSH l# b; EXPIRE l# 9000`
		run(create, ":dumped")
		r.replicaOf(n)
		r.catchUp()
		run(create, ":sent")
		run(renew, ":dumped")
		run(renew, ":sent")
		r.mirrors(nil)
	})
}

func TestAReplicaFollowsOverTLS(t *testing.T) {
	cert, key := authority.Issue("replica")
	bundle := filepath.Join(t.TempDir(), "bundle.pem")
	require.NoError(t, os.WriteFile(bundle, slices.Concat(cert, authority.PEM(), key), 0o600))
	for _, program := range []string{redistest.Redis(t), redistest.Valkey(t)} {
		n, long := startNode(t, "tls"), strings.Repeat("x", 1<<20)
		r := startReplica(t, program, "--tls-replication", "yes", "--tls-cert-file", bundle, "--tls-key-file", bundle,
			"--tls-ca-cert-file", bundle)
		n.ask("SET", "dumped", long)
		r.replicaOf(n)
		r.catchUp()
		require.Equal(t, ":1\r\n", r.ask("CLIENT", "KILL", "TYPE", "master"))
		n.ask("SET", "streamed", long)
		r.mirrors(nil)
		assert.Equal(t, "1", n.infoField("stats", "sync_partial_ok"))
	}
}

func (n *testNode) awaitFindings(texts ...string) {
	for _, text := range texts {
		n.await("a finding with "+text, func() bool { return strings.Contains(n.ask("HEALTH", "FINDINGS"), text) })
	}
}

func TestWritesThatAReplicaSkipsAreFindings(t *testing.T) {
	withBothReplicas(t, func(t *testing.T, r *realReplica, valkey bool) {
		t.Parallel()
		n := startNode(t, "tcp", "--databases", "32")
		r.replicaOf(n)
		r.catchUp()
		for _, line := range writePatterns(`JSON.SET j $ 1; FT.CREATE i SCHEMA f TAG
			XADD x IDMP p 1 * f v; COPY x y DB 20`) {
			require.Empty(t, decoded(n.ask(strings.Fields(line)...)).Err(), line)
		}
		n.ask("FUNCTION", "LOAD", "#!lua name=l\nserver.register_function('f', function() end)")
		r.catchUp()
		assert.Equal(t, ":1\r\n", r.ask("XLEN", "x"))
		assert.Equal(t, map[bool]string{false: "4", true: "3"}[valkey], r.infoField("stats", "unexpected_error_replies"))
		n.awaitFindings(bulk("modules"), bulk("indexes"), bulk("databases"))
		assert.Equal(t, valkey, strings.Contains(n.ask("HEALTH", "FINDINGS"), bulk("streams")))
		assert.Equal(t, !valkey, strings.Contains(n.ask("HEALTH", "FINDINGS"), bulk("functions")))

		n.ask("FLUSHALL")
		n.ask("FUNCTION", "FLUSH")
		n.ask("FT.DROPINDEX", "i")
		n.await("no finding", func() bool { return !strings.Contains(n.ask("HEALTH", "FINDINGS"), "may-lack-writes") })

		n.ask("JSON.SET", "j", "$", "1")
		r.ask("REPLICAOF", "NO", "ONE")
		r.replicaOf(n)
		n.awaitFindings("replica-cannot-follow")
	})
}

// movingLoad has clients that append numbers to lists. After NOREPLICAS a client waits for the next servers.
type movingLoad struct {
	sync.WaitGroup
	moves        []chan []*testNode
	acknowledged []atomic.Int64
}

func startMovingLoad(t *testing.T, clients int) *movingLoad {
	l := &movingLoad{acknowledged: make([]atomic.Int64, clients)}
	for i := range clients {
		moves, key := make(chan []*testNode, 1), fmt.Sprint("list", i)
		l.moves = append(l.moves, moves)
		write := [][]string{{"RPUSH", key}, {"EVAL", "return redis.call('RPUSH', KEYS[1], ARGV[1])", "1", key}}[i%2]
		l.Go(func() {
			for servers := range moves {
				for c := servers[i%len(servers)].dial(); ; l.acknowledged[i].Add(1) {
					next := decimal(l.acknowledged[i].Load() + 1)
					reply := c.do(append(write, next)...)
					if strings.Contains(reply, "NOREPLICAS") || !assert.Equal(t, ":"+next+"\r\n", reply, key) {
						break
					}
				}
			}
		})
	}
	return l
}

// moveTo returns when each client has written to one of the servers.
func (l *movingLoad) moveTo(servers ...*testNode) {
	for i, moves := range l.moves {
		before := l.acknowledged[i].Load()
		moves <- servers
		servers[0].await("writes", func() bool { return l.acknowledged[i].Load() > before+20 || servers[0].t.Failed() })
	}
}

func importAll(t *testing.T, from, to *testNode) {
	require.Equal(t, "+OK\r\n", to.importFrom(from.addr.String()))
	to.importing("state:following")
	require.Empty(t, decoded(to.ask("IMPORT", "FINISH", "60000")).Err())
}

// The reply to each RPUSH is the length of the list, so a client notices a lost or repeated write at once.
func TestRedisToDuvaAndBackLosesNoWrite(t *testing.T) {
	redis, nodes := startReplica(t, redistest.Redis(t)), startThree(t)
	standalone, logged := startNode(t, "tcp", "--dir", t.TempDir()), startProcess(t, "--appendonly", "yes")
	cluster := []*testNode{nodes[1].testNode, nodes[0].testNode, nodes[2].testNode}
	load := startMovingLoad(t, 6)
	switchBack := func(from *testNode) {
		redis.replicaOf(from)
		redis.catchUp()
		require.Equal(t, "+OK\r\n", from.ask("CONFIG", "SET", "min-replicas-to-write", "1000"))
		redis.catchUp()
		redis.ask("REPLICAOF", "NO", "ONE")
		redis.ask("CONFIG", "SET", "min-replicas-to-write", "0")
		load.moveTo(redis.testNode)
	}
	load.moveTo(redis.testNode)
	for _, duva := range [][]*testNode{{standalone}, cluster} {
		importAll(t, redis.testNode, duva[0])
		load.moveTo(duva...)
		switchBack(duva[0])
	}

	require.Equal(t, "+OK\r\n", cluster[0].ask("CONFIG", "SET", "min-replicas-to-write", "0"))
	require.Equal(t, "+OK\r\n", cluster[1].ask("FLUSHALL"))
	assert.Contains(t, cluster[0].importFrom(cluster[2].addr.String()), "the source is this server")
	importAll(t, redis.testNode, cluster[0])
	load.moveTo(cluster...)
	importAll(t, cluster[0], logged.testNode)
	load.moveTo(logged.testNode)
	switchBack(logged.testNode)

	redis.ask("CONFIG", "SET", "min-replicas-to-write", "1000")
	for _, moves := range load.moves {
		close(moves)
	}
	load.Wait()
}

func TestAReplicaGetsTheLastWritesBeforeSIGTERM(t *testing.T) {
	p, r := startProcess(t), startReplica(t, redistest.Redis(t))
	r.replicaOf(p.testNode)
	r.catchUp()
	c, acknowledged := p.dial(), 0
	for ; ; acknowledged++ {
		if acknowledged == 500 {
			p.Signal(syscall.SIGTERM)
		}
		_, _ = c.Write([]byte(request("INCR", "n")))
		reply, _ := proctest.ReadReply(c.In)
		if !strings.HasPrefix(string(reply), ":") {
			break
		}
	}
	r.await("the end of the link", func() bool { return r.infoField("replication", "master_link_status") == "down" })
	assert.Equal(t, bulk(strconv.Itoa(acknowledged)), r.ask("GET", "n"))
}

// The recipe of the manual for the state of an exact second.
func TestTheFilesOfAReplicaRestoreAnEarlierSecond(t *testing.T) {
	n := startNode(t, "tcp")
	r := startReplica(t, redistest.Redis(t), "--appendonly", "yes", "--aof-timestamp-enabled", "yes",
		"--auto-aof-rewrite-percentage", "0")
	n.ask("SET", "k", "dumped")
	r.replicaOf(n)
	r.catchUp()
	n.ask("APPEND", "k", " and sent")
	r.catchUp()
	second := time.Now().Unix()
	r.await("the next second and complete files", func() bool {
		return time.Now().Unix() > second && r.infoField("persistence", "aof_rewrite_in_progress") == "0"
	})
	n.ask("FLUSHALL")
	r.catchUp()

	dir := t.TempDir()
	files := filepath.Join(dir, "appendonlydir")
	require.NoError(t, os.CopyFS(files, os.DirFS(filepath.Join(r.dir, "appendonlydir"))))
	said, err := exec.Command(redistest.Tool(t, "redis-check-aof"), "--truncate-to-timestamp", decimal(second),
		filepath.Join(files, "appendonly.aof.manifest")).CombinedOutput()
	require.NoError(t, err, "%s", said)
	assert.Equal(t, bulk("dumped and sent"), startProcess(t, "--dir", dir).ask("GET", "k"))
}
