//go:build processes

package processes

import (
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

var (
	costRounds = flag.Int("cost.rounds", 3, "runs of each workload on each server; BenchmarkCost reports the median")
	costTime   = flag.Duration("cost.time", time.Second, "length of a run of BenchmarkCost")
)

// workload is a run of redis-benchmark.
type workload struct {
	name              string
	clients, pipeline int // 1 client means one for each master
	writes            int // of ten requests
	bytes             int // of a value
}

var (
	writeLoads = []workload{
		{"set", 50, 1, 10, 64}, {"set-300-clients", 300, 1, 10, 64}, {"set-pipelined", 50, 16, 10, 64}, {"set-one-client", 1, 1, 10, 64},
		{"set-4KB", 50, 1, 10, 4096}, {"mixed", 50, 1, 1, 64},
	}
	readLoads = []workload{{"get", 50, 1, 0, 64}, {"get-pipelined", 50, 16, 0, 64}, {"get-one-client", 1, 1, 0, 64}}
)

// storages are the like settings of both servers.
var storages = []struct {
	name        string
	duva, redis []string
}{
	{"memory", []string{"--storage", "memory"}, []string{"--appendonly", "no"}},
	{"everysec", []string{"--appendonly", "yes", "--fsync", "everysec"}, []string{"--appendonly", "yes", "--appendfsync", "everysec"}},
	{"always", []string{"--appendonly", "yes", "--fsync", "always"}, []string{"--appendonly", "yes", "--appendfsync", "always"}},
}

// BenchmarkCost measures throughput, latency and the total CPU time per request of Duva, Redis 8.8 and Valkey 9.1 with
// equivalent settings. A sharded cluster is compared with a Redis Cluster of three masters with two replicas each, and
// replicated nodes with a master and two replicas, so all have three copies of each key. The servers take turns, and
// share the machine with redis-benchmark.
//
//	go test -tags processes ./cluster/tests/processes -run - -benchtime 1x -timeout 30m -bench Cost
func BenchmarkCost(b *testing.B) {
	for _, mode := range []string{"sharded", "replicated", "alone"} {
		for _, storage := range storages {
			if mode == "alone" && storage.name != "everysec" {
				continue
			}
			b.Run(mode+"/"+storage.name, func(b *testing.B) {
				all := deployAndFill(b, mode, storage.duva, storage.redis)
				ours := all[0]
				compare := func(suffix string, loads []workload) {
					for _, w := range loads {
						b.Run(w.name+suffix, func(b *testing.B) { compareCosts(b, w, all...) })
					}
				}
				compare("", writeLoads)
				if storage.name == "memory" { // reads use no disk, but Redis takes longer for them if it has one
					compare("", readLoads)
					ours.setReads("lease")
					compare("-lease", readLoads)
				}
				if storage.name == "memory" && mode == "replicated" {
					ours.setReads("lease-all")
					ours.entry = ours.addresses[(slices.Index(ours.addresses, ours.entry)+1)%len(ours.addresses)]
					compare("-at-follower", readLoads)
				}
			})
		}
	}
	b.Run("alone/memory", func(b *testing.B) {
		all := deployAndFill(b, "alone", nil, nil)
		writes := []workload{writeLoads[0], writeLoads[2], {"set-16KB", 50, 1, 10, 16 << 10}}
		for _, w := range slices.Concat(readLoads, writes) {
			b.Run(w.name, func(b *testing.B) { compareCosts(b, w, all...) })
		}
	})
	b.Run("shards/48-to-3", func(b *testing.B) { // three shards take the place of Redis in the results
		deploy := func(shards string) *deployment {
			d := deployDuva(b, "sharded", []string{"--storage", "memory", "--shards", shards})
			d.run(workload{"fill", 50, 16, 10, 64}, 3*time.Second)
			return d
		}
		compareCosts(b, writeLoads[0], deploy("48"), deploy("3"))
	})
	b.Run("alone/tls", func(b *testing.B) {
		ours, theirs := deployWithTLS(b, porttest.Program(b)), deployWithTLS(b, redistest.Redis(b))
		for _, w := range []workload{readLoads[0], readLoads[2], writeLoads[0], writeLoads[2]} {
			b.Run(w.name, func(b *testing.B) { compareCosts(b, w, ours, theirs) })
		}
	})
}

// deployAndFill starts and fills Duva, Redis and Valkey, and returns them in that order.
func deployAndFill(b *testing.B, mode string, duvaSettings, redisSettings []string) []*deployment {
	all := []*deployment{
		deployDuva(b, mode, duvaSettings),
		deployRedis(b, mode, redisSettings),
		deployPeer(b, redistest.Valkey(b), mode, redisSettings),
	}
	for _, d := range all {
		d.run(workload{"fill", 50, 16, 10, 64}, 3*time.Second)
	}
	return all
}

// compareCosts runs w on Duva, Redis and optionally Valkey, whose deployments are passed in that order.
func compareCosts(b *testing.B, w workload, all ...*deployment) {
	runs := make([][]cost, len(all))
	for range *costRounds {
		for i, d := range all {
			runs[i] = append(runs[i], d.run(w, *costTime))
		}
	}
	median := func(server int, of func(cost) float64) float64 {
		var all []float64
		for _, c := range runs[server] {
			all = append(all, of(c))
		}
		slices.Sort(all)
		return all[len(all)/2]
	}
	micros, rate, disk := func(c cost) float64 { return c.micros }, func(c cost) float64 { return c.rate }, func(c cost) float64 { return c.disk }
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(0, micros), "cpu-us")
	b.ReportMetric(median(0, micros)/median(1, micros), "cpu/redis")
	b.ReportMetric(median(0, rate)/median(1, rate), "rate/redis")
	prefixes := []string{"", "redis-", "valkey-"}
	for i, d := range all {
		b.ReportMetric(median(i, rate), prefixes[i]+"req/s")
		if w.writes%10 == 0 {
			d.reportLatency(b, prefixes[i], w, int(median(0, rate)*costTime.Seconds()))
		}
	}
	if slices.Contains(all[0].settings, "--fsync") {
		b.ReportMetric(median(0, disk)/median(1, disk), "disk/redis")
	}
}

// deployment is a set of servers that redis-benchmark reaches through one of them.
type deployment struct {
	*servers
	entry   string
	sharded bool
	tls     bool
}

func deployDuva(t testing.TB, mode string, settings []string) *deployment {
	d := &deployment{servers: newServers(t, 3), sharded: mode == "sharded"}
	d.settings, d.entry = slices.Concat(settings, []string{"--save", ""}), d.addresses[0]
	switch mode {
	case "sharded":
		d.form(3)
	case "replicated":
		for i := range d.procs {
			d.launch(i, d.bin, "--replicated", "--join", strings.Join(d.addresses, ","))
		}
		d.awaitText(d.entry, "slave ", 2, "CLUSTER", "MEMBERS")
		d.order(d.entry, "SET", "begin", "1")
		d.await(func() bool {
			i := slices.IndexFunc(d.addresses, func(a string) bool { return strings.Contains(textOf(a, "CLUSTER", "MEMBERS"), "myself,master") })
			d.entry = d.addresses[max(i, 0)]
			return i >= 0
		}, "no node leads")
	default:
		d.launch(0, d.bin)
		d.order(d.entry, "SET", "begin", "1")
	}
	return d
}

func deployRedis(t testing.TB, mode string, settings []string) *deployment {
	return deployPeer(t, redistest.Redis(t), mode, settings)
}

// deployPeer starts the program of Redis or Valkey.
func deployPeer(t testing.TB, program, mode string, settings []string) *deployment {
	d := &deployment{servers: newServers(t, map[string]int{"sharded": 9, "replicated": 3, "alone": 1}[mode]), sharded: mode == "sharded"}
	d.settings, d.entry = slices.Concat(settings, []string{"--save", "", "--repl-diskless-sync-delay", "0"}), d.addresses[0]
	for i, address := range d.addresses {
		switch {
		case d.sharded:
			d.launch(i, program, "--cluster-enabled", "yes")
		case i > 0:
			d.launch(i, program, "--replicaof", strings.Replace(d.entry, ":", " ", 1))
		default:
			d.launch(i, program)
		}
		d.awaitText(address, "PONG", 1, "PING")
	}
	if d.sharded {
		args := slices.Concat([]string{"--cluster", "create"}, d.addresses, []string{"--cluster-replicas", "2", "--cluster-yes"})
		out, err := exec.Command(redistest.Tool(t, "redis-cli"), args...).CombinedOutput()
		require.NoError(t, err, "%s", out)
		for _, address := range d.addresses {
			d.awaitText(address, "cluster_state:ok", 1, "CLUSTER", "INFO")
		}
	}
	if len(d.addresses) > 1 {
		d.awaitText(d.entry, "state=online", 2, "INFO", "replication")
	}
	return d
}

// deployWithTLS starts one server without files, whose entry is a port for TLS.
func deployWithTLS(t testing.TB, program string) *deployment {
	d := &deployment{servers: newServers(t, 1), tls: true}
	cert, key := filepath.Join(d.dir, "cert.pem"), filepath.Join(d.dir, "key.pem")
	out, err := exec.Command("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-keyout", key, "-out", cert).CombinedOutput()
	require.NoError(t, err, "%s", out)
	d.entry = d.web[0]
	_, port, _ := net.SplitHostPort(d.entry)
	d.launch(0, program, "--save", "", "--tls-port", port, "--tls-cert-file", cert, "--tls-key-file", key, "--tls-auth-clients", "no")
	d.awaitText(d.addresses[0], "PONG", 1, "PING")
	return d
}

// launch starts a program as server i.
func (d *deployment) launch(i int, program string, settings ...string) {
	host, port, _ := net.SplitHostPort(d.addresses[i])
	args := []string{program, "--bind", host, "--port", port, "--dir", d.home(i), "--logfile", "messages"}
	d.procs[i] = d.spawn(i, slices.Concat(args, settings, d.settings))
}

// textOf returns the text of a server's reply, or "" if there is none.
func textOf(address string, command ...string) string {
	v, _ := proctest.Ask(address, command...)
	return string(v.Text)
}

// awaitText waits until the reply to a command contains a text so many times.
func (d *deployment) awaitText(address, want string, times int, command ...string) {
	d.await(func() bool { return strings.Count(textOf(address, command...), want) == times }, "%v at %s does not show %q", command, address, want)
}

// cost is the result of a run, for one request.
type cost struct {
	micros float64 // of processor time
	disk   float64 // bytes that the device has written
	rate   float64 // requests per second
}

// run measures a workload for some time, after its clients have connected. A mixed workload has two processes of redis-benchmark, whose clients
// and numbers of requests are in the ratio of reads to writes, and is measured until both have ended.
func (d *deployment) run(w workload, length time.Duration) cost {
	const connecting, mixedRate = 250 * time.Millisecond, 80_000
	mixed, requests := w.writes%10 != 0, 200_000_000
	if mixed {
		requests = int(mixedRate * length.Seconds())
	}
	programs := d.clients(w, requests)
	start := func() {
		for _, p := range programs {
			require.NoError(d.t, p.Start())
		}
	}
	syscall.Sync()
	all := d.served() // the disk gets its bytes late, so they are counted for the whole run
	used, written := d.used()
	if !mixed {
		start()
		pause(connecting)
		used, _ = d.used()
	}
	served, began := d.served(), time.Now()
	if mixed {
		start()
	} else {
		pause(length)
		require.NoError(d.t, programs[0].Process.Kill())
	}
	for _, p := range programs {
		_ = p.Wait()
		require.Less(d.t, p.ProcessState.ExitCode(), 1, "redis-benchmark has got an error in the workload %s", w.name)
	}
	took, servedAfter := time.Since(began), d.served()
	syscall.Sync()
	usedAfter, writtenAfter := d.used()
	n := float64(servedAfter - served)
	return cost{micros: float64((usedAfter - used).Microseconds()) / n, disk: float64(writtenAfter-written) / float64(servedAfter-all), rate: n / took.Seconds()}
}

// clients returns the processes of redis-benchmark for a workload.
func (d *deployment) clients(w workload, requests int) []*exec.Cmd {
	keys := min(200_000, 40_000_000/w.bytes)
	_, port, _ := net.SplitHostPort(d.entry)
	args := []string{"-p", port, "-P", strconv.Itoa(w.pipeline), "--csv"}
	if d.tls {
		args = append(args, "--tls", "--insecure")
	}
	if d.sharded { // redis-benchmark needs a client for each master, and makes this many keys in each slot
		w.clients, keys, args = max(w.clients, 3), max(1, keys/16384), append(args, "--cluster")
	}
	key := fmt.Sprintf("key%d:{tag}:__rand_int__", w.bytes)
	var programs []*exec.Cmd
	for _, part := range []struct {
		tenths  int
		command []string
	}{{w.writes, []string{"SET", key, strings.Repeat("x", w.bytes)}}, {10 - w.writes, []string{"GET", key}}} {
		if part.tenths > 0 {
			sizes := []string{"-r", strconv.Itoa(keys), "-c", strconv.Itoa(w.clients * part.tenths / 10), "-n", strconv.Itoa(requests * part.tenths / 10)}
			programs = append(programs, exec.Command(redistest.Tool(d.t, "redis-benchmark"), slices.Concat(args, sizes, part.command)...))
		}
	}
	return programs
}

// reportLatency reports the median and the p99 latency, each as the median of three runs. redis-benchmark prints them
// only for a complete run.
func (d *deployment) reportLatency(b *testing.B, prefix string, w workload, requests int) {
	fromEnd := map[string]int{"p50-ms": 4, "p99-ms": 2} // the columns of its CSV
	runs := map[string][]float64{}
	for range 3 {
		out, err := d.clients(w, requests)[0].Output()
		require.NoError(b, err)
		columns := strings.Split(string(out), `","`)
		for unit, column := range fromEnd {
			millis, err := strconv.ParseFloat(columns[len(columns)-column], 64)
			require.NoError(b, err, "%s", out)
			runs[unit] = append(runs[unit], millis)
		}
	}
	for unit, millis := range runs {
		b.ReportMetric(slices.Sorted(slices.Values(millis))[1], prefix+unit)
	}
}

// served returns the number of commands that clients have sent to the servers.
func (d *deployment) served() (commands int) {
	for i, cmd := range d.procs {
		if cmd == nil {
			continue
		}
		if info := textOf(d.addresses[i], "INFO", "stats", "replication"); !strings.Contains(info, "role:slave") {
			_, field, _ := strings.Cut(info, "total_commands_processed:")
			field, _, _ = strings.Cut(field, "\r")
			n, err := strconv.Atoi(field)
			require.NoError(d.t, err, info)
			commands += n
		}
	}
	return commands
}

// used returns the processor time of the servers and of their children, and the bytes that their device has written for all programs.
func (d *deployment) used() (processor time.Duration, written int64) {
	const tick, sector = 10 * time.Millisecond, 512
	for _, cmd := range d.procs {
		if cmd != nil {
			for _, ticks := range numbersIn(d.t, fmt.Sprintf("/proc/%d/stat", cmd.Pid()))[13:17] {
				processor += time.Duration(ticks) * tick
			}
		}
	}
	var dir syscall.Stat_t
	require.NoError(d.t, syscall.Stat(d.dir, &dir))
	device := fmt.Sprintf("/sys/dev/block/%d:%d/stat", dir.Dev>>8&0xfff, dir.Dev&0xff|dir.Dev>>12&0xfff00)
	return processor, numbersIn(d.t, device)[6] * sector
}

// numbersIn returns the words of a file as numbers, with 0 for other words.
func numbersIn(t testing.TB, name string) (numbers []int64) {
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	for word := range strings.FieldsSeq(string(text)) {
		n, _ := strconv.ParseInt(word, 10, 64)
		numbers = append(numbers, n)
	}
	return numbers
}
