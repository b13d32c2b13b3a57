//go:build processes && clients

package processes

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// toolkit is a set of libraries that are installed together.
type toolkit struct {
	client string   // the name in -clients that selects it
	setup  []string // commands that install it
}

const copyJars = "mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"

var (
	pythonKit = &toolkit{"redis-py", []string{"python3 -m venv venv",
		"venv/bin/pip install --quiet --no-compile redis==8.2.1 rq==3.1.0 django==6.1.4 channels==4.3.2 channels-redis==4.3.0"}}
	celeryKit = &toolkit{"Celery", []string{"python3 -m venv celeryenv", "celeryenv/bin/pip install --quiet --no-compile celery[redis]==5.7.0 kombu==5.7.0 redis==8.2.1"}}
	nodeKit   = &toolkit{"BullMQ", []string{
		"npm install --silent --no-save bullmq@6.9.14 ioredis@6.2.0 socket.io@4.8.4 socket.io-client@4.8.4 @socket.io/redis-adapter@8.3.0"}}
	javaKit = &toolkit{"scripts of Redisson", []string{copyJars + " -f spring.xml -DoutputDirectory=spring", copyJars + " -f redisson.xml -DoutputDirectory=redisson"}}
	goKit   = &toolkit{"go-redis", goClient("go-redis", "sentinel.go.txt", "github.com/redis/go-redis/v9@v9.24.1").setup}
	rubyKit = &toolkit{"Sidekiq", nil} // Debian's

	glideKit = &toolkit{"redis-py", []string{
		"python3 -m pip install --quiet --no-compile --target glidelib valkey-glide-sync==2.7.0"}}
	nextKit = &toolkit{"node-redis", []string{"mkdir next", "cp nextcache.mjs next", // Next.js itself is not needed
		"npm install --silent --no-save --prefix next --legacy-peer-deps @neshca/cache-handler@1.9.0 redis@4.7.1"}}

	rueidisKit = &toolkit{"rueidis", []string{"mkdir rueidis", "cp rueidis.go.txt rueidis/main.go",
		"go -C rueidis mod init client", "go -C rueidis get github.com/redis/rueidis@v1.0.80", "go -C rueidis build"}}
)

func (k *toolkit) wanted() bool {
	return *clientsWanted == "" || slices.Contains(strings.Split(*clientsWanted, ","), k.client)
}

// application is a program that uses a library with its default settings, and keys without hash tags.
type application struct {
	name    string
	kit     *toolkit
	command string
}

// quickJava starts a short program with less work for the compiler and the collector.
const quickJava = "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

var (
	// jobApplications are the programs that also test a server alone. They get a host, a port and a number of jobs, and
	// print "done". They cut all connections of one node and share the key "ran", so they run one after the other.
	jobApplications = []application{
		{"Celery", celeryKit, "celeryenv/bin/python celeryjobs.py"},
		{"RQ", pythonKit, "venv/bin/python rqjobs.py"},
		{"Sidekiq", rubyKit, "ruby sidekiqjobs.rb"},
		{"BullMQ", nodeKit, "node bullmqjobs.js"},
	}

	// sharingApplications get two addresses, and print "done".
	sharingApplications = []application{
		{"Django's cache", pythonKit, "venv/bin/python djangocache.py"},
		{"Django Channels", pythonKit, "venv/bin/python djangochannels.py"},
		{"socket.io", nodeKit, "node socketio.js"},
		{"the cache handler for Next.js", nextKit, "node next/nextcache.mjs"},
		{"Spring Session", javaKit, quickJava + " -cp spring/* Sessions.java"},
		{"Redisson", javaKit, quickJava + " -cp redisson/* SharedObjects.java"},
	}

	// sentinelApplications get a key and the addresses of the Sentinels. They add numbers to that set until they are killed, and print
	// "wrote" with each number that was acknowledged.
	sentinelApplications = []application{
		{"redis-py", pythonKit, "venv/bin/python sentinel.py"},
		{"ioredis", nodeKit, "node sentinel.js master"},
		{"go-redis", goKit, "./client"},
		{"Jedis", javaKit, quickJava + " -cp spring/* Sentinels.java jedis"},
		{"Lettuce", javaKit, quickJava + " -cp spring/* Sentinels.java lettuce"},
		{"Sidekiq", rubyKit, "ruby sentinel.rb"},
	}

	// plainApplications do the same, but know no Sentinel. Both kinds take a single address for that of the server.
	plainApplications = []application{
		{"rueidis", rueidisKit, "rueidis/client"},
		{"Redisson", javaKit, quickJava + " -cp redisson/* Replicated.java"},
	}

	// replicaApplications also read each number from a replica, and print "missed" if it is not there.
	replicaApplications = []application{
		{"ioredis with the role slave", nodeKit, "node sentinel.js slave"},
		{"Lettuce with ReadFrom.REPLICA", javaKit, quickJava + " -cp spring/* Sentinels.java replicas"},
		{"Redisson in replicated mode", javaKit, quickJava + " -cp redisson/* Replicated.java"},
	}

	// borrowedFiles belong to other tests. All further programs are in testdata/apps.
	borrowedFiles = []string{"testdata/clients/redisson.xml", "../interop/testdata/clients/celeryjobs.py", "../interop/testdata/clients/rqjobs.py",
		"../interop/testdata/clients/sidekiqjobs.rb", "../interop/testdata/clients/bullmqjobs.js"}
)

// TestApplicationsTakeReplicatedNodesForOneRedis runs applications that know nothing of clusters on three nodes with --replicated:
//
//	go test ./cluster/tests/processes -tags processes,clients -run Applications -v
func TestApplicationsTakeReplicatedNodesForOneRedis(t *testing.T) {
	dir := installToolkits(t, pythonKit, celeryKit, nodeKit, javaKit, goKit, rueidisKit, glideKit, nextKit)
	r := startTrio(t)
	balancer := r.startHAProxy(t).address
	t.Run("through HAProxy", func(t *testing.T) { runBalanced(t, balancer, dir) })
	t.Run("Nchan", func(t *testing.T) { runNchan(t, r.addresses) })
	runGlide(t, dir, "primary", balancer)
	t.Run("in failovers", func(t *testing.T) { runWriters(t, r.within(t), balancer, dir) })
	t.Run("with replicas", func(t *testing.T) { runWithReplicas(t, r.within(t), dir) })
}

func TestApplicationsFindTheMastersOfAShardedCluster(t *testing.T) {
	t.Parallel()
	dir, s := installToolkits(t, glideKit), newServers(t, 3)
	s.form(3)
	runGlide(t, dir, "cluster", s.addresses[0])
	t.Run("Nchan", func(t *testing.T) { runNchan(t, s.addresses) })
}

// runGlide runs Valkey GLIDE in a mode of its program.
func runGlide(t *testing.T, dir, mode string, addresses ...string) {
	if a := (application{"GLIDE", glideKit, "env PYTHONPATH=glidelib python3 valkeyglide.py " + mode}); a.kit.wanted() {
		t.Run(a.name, func(t *testing.T) { a.complete(t, dir, addresses...) })
	}
}

// installToolkits returns a directory with all programs and their libraries.
func installToolkits(t *testing.T, kits ...*toolkit) (dir string) {
	dir = t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/apps")))
	for _, path := range borrowedFiles {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(dir, filepath.Base(path)), text, 0o600))
	}
	var all sync.WaitGroup
	for _, kit := range slices.DeleteFunc(kits, func(k *toolkit) bool { return !k.wanted() }) {
		all.Go(func() {
			for _, line := range kit.setup {
				out, err := commandIn(t.Context(), dir, strings.Fields(line)).CombinedOutput()
				if !assert.NoError(t, err, "%s:\n%s", line, out) {
					return
				}
			}
		})
	}
	all.Wait()
	require.False(t, t.Failed(), "the libraries are not installed")
	return dir
}

// commandIn returns a command that is killed together with its children when the context ends.
func commandIn(ctx context.Context, dir string, words []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOFLAGS=-mod=mod -modcacherw", "GOWORK=off")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

func wantedOf(all []application) []application {
	return slices.DeleteFunc(slices.Clone(all), func(a application) bool { return !a.kit.wanted() })
}

// runBalanced runs applications whose connections a load balancer spreads over all nodes.
func runBalanced(t *testing.T, address, dir string) {
	var all sync.WaitGroup
	for _, a := range wantedOf(sharingApplications) {
		all.Go(func() { t.Run(a.name, func(t *testing.T) { a.complete(t, dir, address, address) }) })
	}
	all.Wait()
	host, port, _ := net.SplitHostPort(address)
	for _, a := range wantedOf(jobApplications) {
		t.Run(a.name, func(t *testing.T) {
			_, err := proctest.Ask(address, "DEL", "ran")
			require.NoError(t, err)
			a.complete(t, dir, host, port, "50")
		})
	}
}

// complete runs an application to its end.
func (a application) complete(t *testing.T, dir string, args ...string) {
	ctx, cancel := context.WithTimeout(t.Context(), 2**proctest.Patience)
	defer cancel()
	out, err := commandIn(ctx, dir, append(strings.Fields(a.command), args...)).CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.Regexp(t, `(?m)^done$`, string(out))
}

// within returns the same nodes for a subtest, to which their failures then belong.
func (r *trio) within(t *testing.T) *trio {
	servers := *r.servers
	servers.t = t
	return &trio{&servers, r.sentinels}
}

// runWriters runs each library with Sentinel, and through a load balancer.
func runWriters(t *testing.T, r *trio, balancer, dir string) {
	var writers []*sentinelWriter
	for _, a := range wantedOf(sentinelApplications) {
		writers = append(writers, a.startWriter(t, dir, a.name, r.sentinels))
		if a.kit == pythonKit || a.kit == goKit {
			writers = append(writers, a.startWriter(t, dir, a.name+" at the client ports", r.addresses))
		}
	}
	for _, a := range wantedOf(slices.Concat(sentinelApplications, plainApplications)) {
		writers = append(writers, a.startWriter(t, dir, a.name+" through HAProxy", []string{balancer}))
	}
	killLeaders(t, r, 2, writers)
}

// runWithReplicas runs the libraries that look for replicas.
func runWithReplicas(t *testing.T, r *trio, dir string) {
	r.settings = []string{"--follower-role", "slave"}
	for _, address := range r.addresses {
		r.order(address, "CONFIG", "SET", "follower-role", "slave")
	}
	r.await(func() bool {
		replicas := 0
		for _, address := range r.addresses {
			if role, err := proctest.Ask(address, "ROLE"); err == nil && string(role.List[0].Text) == "slave" {
				replicas++
			}
		}
		return replicas == len(r.addresses)-1
	}, "the followers do not show their role")
	runGlide(t, dir, "replicas", r.addresses...)
	var writers []*sentinelWriter
	for _, a := range wantedOf(replicaApplications) {
		writers = append(writers, a.startWriter(t, dir, a.name, r.addresses))
	}
	killLeaders(t, r, 1, writers)
}

// killLeaders kills the leader some times. Each application must continue, and no acknowledged write may be lost.
func killLeaders(t *testing.T, r *trio, times int, writers []*sentinelWriter) {
	awaitProgress := func() {
		for _, w := range writers {
			goal := len(w.written()) + 10
			r.await(func() bool { return len(w.written()) >= goal }, "%s does not continue to write", w.key)
		}
	}
	awaitProgress()
	for range times {
		leader, _ := r.roles()
		r.kill(leader)
		awaitProgress()
		r.startNode(leader)
		r.awaitWhole()
	}
	checkWrites(t, r, writers)
}

// checkWrites checks that the nodes have each acknowledged write.
func checkWrites(t *testing.T, r *trio, writers []*sentinelWriter) {
	for _, w := range writers {
		written := w.written()
		stored, err := proctest.Ask(r.addresses[0], "SMEMBERS", w.key)
		require.NoError(t, err)
		members := slices.Sorted(slices.Values(textsOf(stored)))
		lost := slices.DeleteFunc(slices.Clone(written), func(number string) bool {
			_, found := slices.BinarySearch(members, number)
			return found
		})
		assert.Empty(t, lost, "%s has lost writes", w.key)
		assert.NotRegexp(t, `(?m)^missed \d`, w.Output(), "%s has read an old value", w.key)
		t.Logf("%s: %d acknowledged writes", w.key, len(written))
	}
}

// sentinelWriter is a running process of one of the sentinelApplications.
type sentinelWriter struct {
	*proctest.Process
	key string
}

var wroteLine = regexp.MustCompile(`(?m)^wrote (\d+)\n`)

// startWriter starts an application that runs until the test ends.
func (a application) startWriter(t testing.TB, dir, key string, sentinels []string) *sentinelWriter {
	cmd := commandIn(t.Context(), dir, slices.Concat(strings.Fields(a.command), []string{key}, sentinels))
	return &sentinelWriter{proctest.Start(t, cmd), key}
}

// written returns the numbers that were acknowledged so far.
func (w *sentinelWriter) written() (numbers []string) {
	for _, match := range wroteLine.FindAllStringSubmatch(w.Output(), -1) {
		numbers = append(numbers, match[1])
	}
	return numbers
}
