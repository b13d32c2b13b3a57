//go:build processes

package processes

import (
	"flag"
	"fmt"
	"io/fs"
	"math"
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
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cluster/tests/porttest"
	"duva/resp"
	"duva/resp/proctest"
)

var (
	pressureLimit = flag.Int("pressure.limit", 16<<20, "maxmemory of the smallest server")
	pressureTimes = flag.Int("pressure.times", 20, "how many times that limit is written")
)

// piper sends pipelines to the leaders of their keys, and repeats the commands that fail because a leader has changed.
type piper struct {
	addresses []string
	leaders   map[int]string // by slot
	conns     map[string]net.Conn
	buf       []byte
}

func newPiper(tb testing.TB, addresses ...string) *piper {
	p := &piper{addresses: addresses, leaders: map[int]string{}, conns: map[string]net.Conn{}}
	tb.Cleanup(func() {
		for _, c := range p.conns {
			c.Close()
		}
	})
	return p
}

// run returns the first byte of each reply's type and its text, of which it keeps 64 bytes at most. A missing value is "".
func (p *piper) run(commands [][]string) []string {
	replies, todo := make([]string, len(commands)), make([]int, len(commands))
	for i := range todo {
		todo[i] = i
	}
	for try := 0; len(todo) > 0 && try < 1000; try++ {
		byServer := map[string][]int{}
		for _, i := range todo {
			to := p.leaders[p.shard(commands[i])]
			if to == "" {
				to = p.addresses[try%len(p.addresses)]
			}
			byServer[to] = append(byServer[to], i)
		}
		for to, numbers := range byServer {
			p.send(to, commands, numbers)
		}
		todo = todo[:0]
		for to, numbers := range byServer {
			for k, reply := range p.receive(to, len(numbers)) {
				i := numbers[k]
				switch replies[i] = reply; {
				case strings.HasPrefix(reply, "-MOVED "):
					p.leaders[p.shard(commands[i])] = reply[strings.LastIndexByte(reply, ' ')+1:]
				case strings.HasPrefix(reply, "-") && !strings.HasPrefix(reply, "-OOM"):
					delete(p.leaders, p.shard(commands[i]))
				default:
					continue
				}
				todo = append(todo, i)
			}
		}
		if len(todo) > 0 && try > 1 {
			pause(10 * time.Millisecond)
		}
	}
	return replies
}

func (p *piper) shard(command []string) int {
	return (&cache.Layout{Shards: 12}).Shard(cache.Slot([]byte(command[1])))
}

func (p *piper) send(to string, commands [][]string, numbers []int) {
	if p.conns[to] == nil {
		c, err := net.Dial("tcp", to)
		if err != nil {
			return
		}
		p.conns[to] = c
	}
	p.buf = p.buf[:0]
	for _, i := range numbers {
		p.buf = resp.AppendCommandString(p.buf, commands[i]...)
	}
	_ = p.conns[to].SetDeadline(time.Now().Add(*proctest.Patience))
	_, _ = p.conns[to].Write(p.buf) // receive meets the error again
}

func (p *piper) receive(from string, n int) (replies []string) {
	p.buf = p.buf[:0]
	for c, at := p.conns[from], 0; len(replies) < n; {
		if v, length, err := resp.Decode(p.buf[at:]); err == nil && length > 0 {
			if replies = append(replies, ""); !v.Null {
				replies[len(replies)-1] = string(p.buf[at]) + string(v.Text[:min(64, len(v.Text))])
			}
			at += length
			continue
		}
		if c == nil {
			replies = append(replies, "-LOST")
			continue
		}
		p.buf = slices.Grow(p.buf, 64<<10)
		read, err := c.Read(p.buf[len(p.buf):cap(p.buf)])
		if p.buf = p.buf[:len(p.buf)+read]; err != nil {
			c.Close()
			delete(p.conns, from)
			c = nil
		}
	}
	return replies
}

// startLimited starts a cluster whose servers evict by allkeys-lru.
func startLimited(tb testing.TB, limits []int) *servers {
	s := newServers(tb, len(limits))
	s.settings = []string{"--maxmemory-policy", "allkeys-lru", "--fsync", "everysec"}
	s.form(len(limits))
	for i, limit := range limits {
		s.order(s.addresses[i], "CONFIG", "SET", "maxmemory", strconv.Itoa(limit))
	}
	return s
}

// field returns a number of INFO, or of a file in /proc.
func field(text, name string) float64 {
	_, rest, _ := strings.Cut(text, "\n"+name+":")
	n := 0.0
	_, _ = fmt.Sscan(rest, &n)
	return n
}

func bytesIn(dir string) (n float64) {
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err == nil {
			if info, err := entry.Info(); err == nil {
				n += float64(info.Size())
			}
		}
		return nil // files come and go
	})
	return n
}

// BenchmarkFullCluster writes new keys into full clusters, with 8 clients and pipelines of 16, and kills a server halfway. It reports the
// replies that are not OK, and the worst figures of any server at any time, each as a part of its bound: counted memory of maxmemory,
// resident memory of 1.4 x maxmemory + 50 MB, and the disk of 3 x maxmemory + 128 MB.
func BenchmarkFullCluster(b *testing.B) {
	for _, nodes := range []int{3, 5, 6} {
		for _, limits := range []string{"equal", "unequal"} {
			for _, size := range []int{100, 2000, 20_000} {
				b.Run(fmt.Sprintf("nodes=%d/limits=%s/value=%d", nodes, limits, size), func(b *testing.B) {
					all := slices.Repeat([]int{*pressureLimit}, nodes)
					for i := 1; i < nodes && limits == "unequal"; i++ {
						all[i] *= 1 + i%3
					}
					fillCluster(b, all, size)
				})
			}
		}
	}
}

func fillCluster(b *testing.B, limits []int, size int) {
	s := startLimited(b, limits)
	var written, failed atomic.Int64
	var clients sync.WaitGroup
	total, value, began := int64(*pressureTimes**pressureLimit), strings.Repeat("v", size), time.Now()
	for range 8 {
		p := newPiper(b, s.addresses...)
		clients.Go(func() {
			for commands := make([][]string, 16); written.Load() < total; {
				for i := range commands {
					commands[i] = []string{"SET", strconv.FormatInt(written.Add(int64(size)), 10), value}
				}
				failed.Add(int64(len(slices.DeleteFunc(p.run(commands), func(reply string) bool { return reply == "+OK" }))))
			}
		})
	}
	c := newClient(s, 0)
	defer c.close()
	var counted, resident, disk float64
	for ; written.Load() < total; pause(50 * time.Millisecond) {
		if written.Load() > total/2 {
			s.kill(1)
		}
		for i, limit := range limits {
			if s.procs[i] == nil {
				continue
			}
			info := c.text(s.addresses[i], "INFO", "memory")
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.procs[i].Pid()))
			counted = max(counted, (field(info, "used_memory")-field(info, "mem_not_counted_for_evict"))/float64(limit))
			resident = max(resident, field(string(status), "VmHWM")*1024/(1.4*float64(limit)+50e6))
			disk = max(disk, bytesIn(s.home(i))/(3*float64(limit)+128e6))
		}
	}
	clients.Wait()
	b.ReportMetric(float64(total)/float64(size)/time.Since(began).Seconds(), "SET/s")
	b.ReportMetric(float64(failed.Load()), "errors")
	b.ReportMetric(counted, "counted")
	b.ReportMetric(resident, "resident")
	b.ReportMetric(disk, "disk")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkHitRate reads keys by a Zipf distribution with the exponent 0.99 and sets those that are missing, at 10,000 reads a second.
// The same keys go to Redis ($REDIS8), Valkey (if $VALKEY9 is set), a server alone and a cluster of three, all with the same maxmemory and
// allkeys-lru. The keys have eight times that size. It reports the hits in percent of the last two thirds of the reads.
func BenchmarkHitRate(b *testing.B) {
	redis := os.Getenv("REDIS8")
	if redis == "" {
		b.Fatal("set REDIS8 to the program redis-server of Redis 8.8")
	}
	for _, workload := range []string{"equal", "mixed", "tag"} {
		b.Run(workload, func(b *testing.B) {
			targets := map[string][]string{
				"redis": startAlone(b, redis), "alone": startAlone(b, porttest.Program(b)),
				"cluster": startLimited(b, slices.Repeat([]int{*pressureLimit}, 3)).addresses,
			}
			if valkey := os.Getenv("VALKEY9"); valkey != "" {
				targets["valkey"] = startAlone(b, valkey)
			}
			compareHitRates(b, workload, targets)
		})
	}
}

// compareHitRates sends the same reads to each target, and reports its hit rate under its name.
func compareHitRates(b *testing.B, workload string, targets map[string][]string) {
	pipers, hits := map[string]*piper{}, map[string]int{}
	for name, addresses := range targets {
		pipers[name] = newPiper(b, addresses...)
	}
	const rounds, depth, period = 2400, 100, 10 * time.Millisecond
	draw, began := zipfKeys(workload), time.Now()
	for round := range rounds {
		reads, sizes := make([][]string, depth), make([]int, depth)
		for i := range reads {
			reads[i] = []string{"GET", ""}
			reads[i][1], sizes[i] = draw()
		}
		for name, p := range pipers {
			var writes [][]string
			for i, reply := range p.run(reads) {
				if reply == "" {
					writes = append(writes, []string{"SET", reads[i][1], strings.Repeat("v", sizes[i])})
				} else if round >= rounds/3 {
					hits[name]++
				}
			}
			for _, reply := range p.run(writes) {
				require.Equal(b, "+OK", reply, name)
			}
		}
		pause(time.Until(began.Add(time.Duration(round) * period)))
	}
	for name, n := range hits {
		b.ReportMetric(100*float64(n)/(rounds*2/3*depth), name)
	}
	b.ReportMetric(0, "ns/op")
}

// zipfKeys returns a function that draws the next key and the size of its value. The values have 1,000 bytes, or with "mixed" from 100 to
// 20,000. With "tag", the most popular keys have one hash tag, as many as fill half of the memory.
func zipfKeys(workload string) (draw func() (key string, size int)) {
	r, mean := rand.New(rand.NewPCG(1, 2)), 1000
	if workload == "mixed" {
		mean = 3750
	}
	sums := make([]float64, 8**pressureLimit/mean)
	for i, sum := 0, 0.0; i < len(sums); i++ {
		sum += math.Pow(float64(i+1), -0.99)
		sums[i] = sum
	}
	return func() (string, int) {
		rank, _ := slices.BinarySearch(sums, r.Float64()*sums[len(sums)-1])
		switch key := "key:" + strconv.Itoa(rank); {
		case workload == "mixed":
			return key, int(100 * math.Pow(200, rand.New(rand.NewPCG(uint64(rank), 0)).Float64()))
		case workload == "tag" && rank < len(sums)/16:
			return "{hot}" + key, mean
		default:
			return key, mean
		}
	}
}

// startAlone starts Duva or Redis as a cache without files, and returns its address.
func startAlone(tb testing.TB, program string) []string {
	port := porttest.Free(tb, 1)[0]
	cmd := exec.Command(program, "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--dir", tb.TempDir(), "--save", "",
		"--maxmemory", strconv.Itoa(*pressureLimit), "--maxmemory-policy", "allkeys-lru")
	proctest.StartServer(tb, cmd)
	return []string{porttest.Address(port)}
}
