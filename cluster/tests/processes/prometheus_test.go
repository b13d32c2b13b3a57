//go:build processes

package processes

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

var prometheusProgram = flag.String("prometheus", "prometheus", "the program for BenchmarkAlerts")

const (
	deployDir   = "../../../.deploy"
	pagedWithin = 2 * time.Minute
)

// BenchmarkAlerts lets one Prometheus watch several clusters with the shipped rules, at the chart's scrape interval.
// Each cluster has another fault, all at the same time. It reports the seconds until their first critical alerts, and
// fails if one is late, or if a rolling restart raises one. It also runs the queries of the dashboard.
func BenchmarkAlerts(b *testing.B) {
	n := inNetwork(b, 0) // for a small file system
	if n == nil {
		return
	}
	disk := b.TempDir()
	n.run("mount -t tmpfs -o size=200m none %s", disk)
	b.Cleanup(func() { n.run("umount %s", disk) })
	small := []string{"--maxmemory", "16mb", "--maxmemory-policy", "volatile-lru"}
	all := map[string]*servers{
		"all-dead":         startServers(b, 3),
		"no-majority":      replicatedWith(b),
		"full-memory":      startStandalone(b, small...),
		"full-memory-trio": replicatedWith(b, small...),
		"full-disk":        startStandalone(b, "--appendonly", "yes", "--dir", disk),
		"rolling":          replicatedWith(b),
		"rolling-sharded":  startServers(b, 3),
	}
	p := startPrometheus(b, all)

	began := map[string]time.Time{}
	for name, dead := range map[string]int{"all-dead": 3, "no-majority": 2} {
		began[name] = time.Now()
		for i := range dead {
			all[name].kill(i)
		}
	}
	require.ErrorIs(b, os.WriteFile(filepath.Join(disk, "filler"), make([]byte, 200<<20), 0o600), syscall.ENOSPC)
	for name, code := range map[string]string{"full-memory": "OOM", "full-memory-trio": "OOM", "full-disk": "MISCONF"} {
		require.ErrorContains(b, all[name].writeUntilRefused(), code, name)
		began[name] = time.Now()
	}
	for _, s := range all {
		s.keepWriting()
	}
	for i := range 3 {
		restarted := []*servers{all["rolling"], all["rolling-sharded"]}
		for _, s := range restarted {
			s.end(i, syscall.SIGTERM)
		}
		pause(pagedWithin / 4) // a scrape sees each gap
		for _, s := range restarted {
			s.start(i)
			s.awaitReady(i)
		}
	}
	pause(pagedWithin / 2) // for the alerts that the last restart may cause

	const critical = `ALERTS{severity="critical",alertstate="firing"}`
	paged := p.query(`min by (cluster) (min_over_time(timestamp(` + critical + `)[10m:5s]))`)
	assert.Len(b, paged, len(began), "only the faults raise critical alerts")
	for name, at := range began {
		require.Contains(b, paged, name)
		seconds := paged[name] - float64(at.Unix())
		assert.Positive(b, seconds, name)
		assert.Less(b, seconds, pagedWithin.Seconds(), name)
		b.ReportMetric(seconds, name+"-s")
	}
	assert.Len(b, p.query(critical), len(began), "the alerts last")
	p.checkDashboard()
}

// replicatedWith starts three replicated nodes.
func replicatedWith(t testing.TB, settings ...string) *servers {
	s := newServers(t, 3)
	s.settings = append([]string{"--replicated", "--join", strings.Join(s.addresses, ",")}, settings...)
	s.setUp(func() {
		for i := range 3 {
			s.start(i)
		}
		for i := range 3 {
			s.awaitReady(i)
		}
	})
	return s
}

// writeUntilRefused writes up to 200 MB, and returns the first error.
func (s *servers) writeUntilRefused() (err error) {
	c, value := proctest.Connect(s.t, "tcp", s.addresses[0]), randomValue(20_000)
	for key := 0; err == nil && key < 10_000; key++ {
		_, err = c.Do("SET", strconv.Itoa(key), value)
	}
	return err
}

// keepWriting sends a few writes a second to each server until the test ends, whatever the replies are.
func (s *servers) keepWriting() {
	var writers sync.WaitGroup
	s.t.Cleanup(writers.Wait)
	running, value := s.t.Context(), randomValue(20_000)
	for _, address := range s.addresses {
		writers.Go(func() {
			for key := 0; running.Err() == nil; key++ {
				_, _ = proctest.Ask(address, "SET", "more"+strconv.Itoa(key), value)
				pause(200 * time.Millisecond)
			}
		})
	}
}

// prometheus is a running Prometheus.
type prometheus struct {
	t       testing.TB
	address string
}

// startPrometheus returns when Prometheus has scraped all servers of the named clusters.
func startPrometheus(t testing.TB, clusters map[string]*servers) prometheus {
	rules, err := filepath.Abs(deployDir + "/alerts.yaml")
	require.NoError(t, err)
	config := fmt.Sprintf("rule_files: [%q]\n", rules) +
		"scrape_configs:\n- job_name: duva\n  scrape_interval: 30s\n  static_configs:\n"
	targets := 0
	for name, s := range clusters {
		config += fmt.Sprintf("  - {targets: ['%s'], labels: {cluster: %s}}\n", strings.Join(s.web, "', '"), name)
		targets += len(s.web)
	}
	p, dir := prometheus{t, porttest.Address(porttest.Free(t, 1)[0])}, t.TempDir()
	file := filepath.Join(dir, "prometheus.yml")
	require.NoError(t, os.WriteFile(file, []byte(config), 0o600))
	process := proctest.Start(t, exec.Command(*prometheusProgram, "--config.file", file, "--storage.tsdb.path", dir,
		"--web.listen-address", p.address))
	proctest.AwaitSetUp(t, process.Printed("Server is ready"))
	proctest.AwaitSetUp(t, func() error {
		if up := int(p.query("sum(up)")[""]); up != targets {
			return fmt.Errorf("%d of %d targets are up", up, targets)
		}
		return nil
	})
	return p
}

// query returns the values of an expression by their label cluster.
func (p prometheus) query(expr string) map[string]float64 {
	reply, err := http.PostForm("http://"+p.address+"/api/v1/query", url.Values{"query": {expr}})
	require.NoError(p.t, err)
	defer reply.Body.Close()
	require.Equal(p.t, http.StatusOK, reply.StatusCode, expr)
	var body struct {
		Data struct {
			Result []struct {
				Metric struct{ Cluster string }
				Value  [2]json.RawMessage // the time, and the value in quotes
			}
		}
	}
	require.NoError(p.t, json.NewDecoder(reply.Body).Decode(&body))
	values := map[string]float64{}
	for _, r := range body.Data.Result {
		values[r.Metric.Cluster], err = strconv.ParseFloat(strings.Trim(string(r.Value[1]), `"`), 64)
		require.NoError(p.t, err)
	}
	return values
}

// checkDashboard checks that each query of the dashboard has a result.
func (p prometheus) checkDashboard() {
	text, err := os.ReadFile(deployDir + "/dashboard.json")
	require.NoError(p.t, err)
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	require.NoError(p.t, json.Unmarshal(text, &dashboard))
	require.NotEmpty(p.t, dashboard.Panels)
	variables := strings.NewReplacer("$job", "duva", "$cluster", ".*", "$namespace", ".*", "$service", ".*",
		"$__rate_interval", "2m")
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			assert.NotEmpty(p.t, p.query(variables.Replace(target.Expr)), target.Expr)
		}
	}
}
