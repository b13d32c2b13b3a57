//go:build interop

package interop

import (
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"duva/cluster/tests/porttest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A process with --appendonly yes is killed while clients write. The next one has every write that was acknowledged.
func TestAKilledProcessLosesNoWrite(t *testing.T) {
	dir := t.TempDir()
	known := make([]int, 4)
	for round := range 3 {
		p := startProcess(t, "--dir", dir, "--appendonly", "yes", "--fsync", []string{"everysec", "always", "no"}[round])
		for c, n := range known {
			got := n
			if n > 0 {
				got, _ = strconv.Atoi(strings.Fields(p.ask("GET", fmt.Sprint("n", c)))[1])
			}
			require.GreaterOrEqual(t, got, n, "acknowledged writes are missing")
			require.LessOrEqual(t, got, n+1)
			known[c] = got
		}
		var written atomic.Int64
		var ends []chan int
		for c, n := range known {
			end := make(chan int, 1)
			ends = append(ends, end)
			client := p.dial()
			go func() {
				in, reply := request("INCR", fmt.Sprint("n", c)), make([]byte, 64)
				for ; ; n++ {
					if _, err := client.Write([]byte(in)); err != nil {
						break
					}
					if _, err := client.Read(reply); err != nil {
						break
					}
					written.Add(1)
				}
				end <- n
			}()
		}
		p.until("write", func() bool { return written.Load() > 1000 })
		p.Kill()
		for c, end := range ends {
			known[c] = <-end
		}
	}
}

// A process with --appendonly yes is killed while clients run transactions. The next one has all commands of a transaction, or
// none.
func TestAKilledProcessLeavesNoHalfTransaction(t *testing.T) {
	dir, known := t.TempDir(), 0
	for range 3 {
		p := startProcess(t, "--dir", dir, "--appendonly", "yes", "--fsync", "no")
		values := p.dial().do("MGET", "a", "b", "c", "d")
		for _, name := range []string{"b", "c", "d"} {
			require.Equal(t, p.ask("GET", "a"), p.ask("GET", name), "half of a transaction: %q", values)
		}
		if known > 0 {
			got, _ := strconv.Atoi(strings.Fields(p.ask("GET", "a"))[1])
			require.GreaterOrEqual(t, got, known, "acknowledged transactions are missing")
		}
		var written atomic.Int64
		var all sync.WaitGroup
		for range 4 {
			client := p.dial()
			in := []byte(request("MULTI") + request("INCR", "a") + request("INCR", "b") + request("INCR", "c") + request("INCR", "d") + request("EXEC"))
			all.Go(func() {
				out := make([]byte, 1024)
				for {
					if _, err := client.Write(in); err != nil {
						return
					}
					for got := ""; strings.Count(got, ":") < 4; {
						n, err := client.Read(out)
						if err != nil {
							return
						}
						got += string(out[:n])
					}
					written.Add(1)
				}
			})
		}
		p.until("write", func() bool { return written.Load() > 500 })
		p.Kill()
		all.Wait()
		known += int(written.Load())
	}
}

func TestTheLogIsShownAsByRedis(t *testing.T) {
	redis := dial(t, "unix", startRedis(t, "--appendonly", "yes"))
	p := startProcess(t, "--appendonly", "yes")
	ours := p.dial()
	fields := func(c *testClient) map[string]string {
		all := map[string]string{}
		for line := range strings.SplitSeq(c.do("INFO", "persistence"), "\r\n") {
			if name, value, ok := strings.Cut(line, ":"); ok && strings.HasPrefix(name, "aof_") {
				all[name] = value
			}
		}
		return all
	}
	settled := func(c *testClient) map[string]string {
		for {
			if all := fields(c); all["aof_rewrite_in_progress"] == "0" {
				return all
			}
		}
	}
	for _, line := range []string{"CONFIG GET appendonly", "CONFIG GET appendfsync", "CONFIG SET appendfsync always", "SET k v", "CONFIG GET appendfsync", "CONFIG SET appendfsync x",
		"CONFIG SET appendonly yes", "BGREWRITEAOF x", "BGREWRITEAOF", "COMMAND INFO bgrewriteaof"} {
		assert.Equal(t, redis.do(strings.Fields(line)...), ours.do(strings.Fields(line)...), line)
	}
	want, got := settled(redis), settled(ours)
	for name := range want {
		switch name {
		case "aof_rewrites_consecutive_failures", "aof_last_cow_size": // of forks
			delete(want, name)
		case "aof_pending_bio_fsync", "aof_delayed_fsync": // redis-server on a slow disk
			want[name] = got[name]
		case "aof_last_rewrite_time_sec":
			assert.NotEqual(t, "-1", got[name], name)
			want[name] = got[name]
		case "aof_current_size", "aof_base_size", "aof_rewrites":
			assert.NotEqual(t, "0", got[name], name)
			want[name] = got[name]
		}
	}
	assert.Equal(t, want, got)
	assert.Equal(t, slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(got)))
}

// Each start that cannot use the directory ends with a sentence that says what to do.
func TestAnUnfitLogEndsTheStart(t *testing.T) {
	dir := t.TempDir()
	p := startProcess(t, "--dir", dir, "--appendonly", "yes")
	p.ask("SET", "k", "v")
	p.Kill()
	said := func(args ...string) string {
		out, err := exec.Command(porttest.Program(t), append([]string{"--port", "0", "--dir", dir}, args...)...).CombinedOutput()
		require.Error(t, err, "%s", out)
		return string(out)
	}
	assert.Contains(t, said("--appendonly", "no"), "start with --appendonly yes")
	assert.Regexp(t, "RDB file that you copied here, move .* away; do not run SAVE", said("--appendonly", "no"))
	assert.Contains(t, said("--cluster"), "run SAVE, stop the server")
}
