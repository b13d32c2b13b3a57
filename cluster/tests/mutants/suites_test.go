package mutants

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// suite is a package with tests that may find a mutant.
type suite struct {
	of      []string // packages or single files whose mutants it tests
	dir     string   // the directory of the suite
	files   string   // patterns of the files with its fast tests; "": all files
	fast    []string // flags for the fast tests: more seeds than `go test` uses
	slow    string   // slow tests in these files, which do not run with the fast ones
	random  string   // the test that takes seeds; "": none
	args    func(from, n int) []string
	deep    string         // tests that run last; "": none
	deeper  []string       // flags for these tests
	atSeed  *regexp.Regexp // finds the seed in the output of a failure
	largest int            // most seeds to try, if less than -mutants.seeds; 0: no other limit
}

// belongsTo reports whether a suite runs with m.
func (m *mutant) belongsTo(s *suite) bool {
	return slices.Contains(s.of, m.dir()) || slices.Contains(s.of, m.file)
}

// suites run in this order.
var suites = []*suite{
	{
		of: []string{"raft"}, dir: "raft", slow: "^(TestChaos|TestAmnesia|TestExplorer|TestExplorerWalks)$", random: "^TestChaos$",
		args:   func(from, n int) []string { return flags("raft.from", from, "raft.seeds", n) },
		deep:   "^(TestAmnesia|TestExplorer|TestExplorerWalks)$",
		deeper: flags("explore.states", 100_000, "raft.seeds", 100),
		atSeed: regexp.MustCompile(`--- FAIL: TestChaos/(\d+)`),
	},
	{
		of: []string{"persist"}, dir: "persist", slow: "^(" + crashes + "|TestCrashesInRecovery|TestAnErrorOfTheDiskEndsTheLife|TestMisdirectedAndDamagedBytesAreFound)$",
		random: "^" + crashes + "$",
		args: func(from, n int) []string {
			return flags("persist.from", from, "persist.histories", n, "persist.images", 10)
		},
		deep:    "^(TestCrashesInRecovery|TestAnErrorOfTheDiskEndsTheLife|TestMisdirectedAndDamagedBytesAreFound)$",
		atSeed:  regexp.MustCompile(`seed (\d+)`),
		largest: 32,
	},
	{of: []string{"cluster/findings"}, dir: "cluster/node", files: "health_memory_sim_test.go"},
	{of: []string{"cluster/daemon/machine/service.go", "cluster/daemon/machine/volume_linux.go"}, dir: "cluster/daemon/machine",
		files: "service_test.go volume_linux_test.go"},
	{of: []string{"resp"}, dir: "resp", files: "*_test.go"},
	{of: []string{"cache/types"}, dir: "cache/types", files: "ends_test.go"},
	{of: []string{"cluster/peer"}, dir: "cluster/peer", files: "lend_test.go"},
	{of: []string{"cache/internal/slab"}, dir: "cache/internal/slab", files: "*_test.go"},
	{of: []string{"cache/shard_stamp.go"}, dir: "cache", files: "shard_stamp_test.go"},
	{of: []string{"cache/store_limits.go"}, dir: "cache", files: "store_limits_test.go"},
	{of: []string{"cluster/node/memory.go"}, dir: "cluster/node", files: "memory_ceiling_sim_test.go"},
	{of: []string{"cache"}, dir: "cache",
		files: "cut_test.go effects_test.go pause_test.go", fast: flags("cache.seeds", 8)},
	{of: []string{"persist/vfs"}, dir: "persist/vfs", files: "*_test.go"},
	{of: []string{"cache/dump.go"}, dir: "cache", files: "dialect_test.go"},
	{of: []string{"config/pgurl"}, dir: "config/pgurl", files: "*_test.go"},
	{of: []string{"persist/rdb"}, dir: "persist/rdb", files: "*_test.go"},
	{of: []string{"cache/script"}, dir: "cache/script", files: "*_test.go"},
	{of: []string{"cache/script"}, dir: "cluster/clustertest", files: "scriptguards_test.go"},
	{of: []string{"cache/script"}, dir: "cluster/clustertest", files: "anchors_test.go"},
	{of: []string{"cluster/node/search_expiry.go"}, dir: "cluster/clustertest", files: "indexexpiry_test.go"},
	{of: []string{"cache/search"}, dir: "cache/search", files: "*_test.go"},
	{of: []string{"cluster/backup"}, dir: "cluster/backup", files: "*_test.go"},
	{of: []string{"cluster/recovery/crashloop"}, dir: "cluster/recovery/crashloop", files: "*_test.go"},
	{of: []string{"cluster/recovery"}, dir: "cluster/recovery", files: "*_test.go"},
	{of: []string{"cluster/replica/flushundo.go"}, dir: "cluster/clustertest", files: "recover_test.go"},
	{of: []string{"cluster/member/clusterjoin"}, dir: "cluster/member/clusterjoin", files: "*_test.go"},
	{of: []string{"cluster/member/clusterjoin"}, dir: "cluster/clustertest",
		files: "outsiders_test.go volatile_test.go found_test.go"},
	{of: []string{"cluster/recovery/undelete"}, dir: "cluster/recovery/undelete", files: "*_test.go"},
	{of: []string{"cluster/internal/bufpool"}, dir: "cluster/internal/bufpool", files: "*_test.go"},
	{of: []string{"cluster/crossnode/settings"}, dir: "cluster/crossnode/settings",
		files: "*_test.go"},
	{of: []string{"cluster/session/auditlog"}, dir: "cluster/session/auditlog", files: "*_test.go"},
	{of: []string{"cluster/backup/schedule"}, dir: "cluster/backup/schedule",
		files: "keeper_test.go"},
	{of: []string{"cluster/origin/postgres/pgwire"}, dir: "cluster/origin/postgres/pgwire", files: "*_test.go"},
	{of: []string{"cluster/origin/driver"}, dir: "cluster/origin/driver", files: "*_test.go"},
	{of: []string{"cluster/topology"}, dir: "cluster/topology", files: "*_test.go"},
	{of: []string{spellingDir}, dir: spellingDir, files: "*_test.go"},
	{of: []string{entryDir}, dir: entryDir, files: "*_test.go"},
	{of: []string{"cluster/session/auditlog"}, dir: "cluster/session", files: "audit_test.go"},
	{of: []string{"cache/sort_origin_txn.go", "cache/sort_origin.go"}, dir: "cluster", files: "sort_sim_test.go"},
	{of: []string{"cluster/level.go"}, dir: "cluster", files: "level_test.go"},
	{of: []string{"cluster/level/downgrade"}, dir: "cluster/clustertest", files: "newer_test.go"},
	{of: []string{"cluster/health.go", "cluster/publish.go"}, dir: "cluster/clustertest", files: "ready_test.go"},
	{of: []string{originsDir}, dir: originsDir, files: "*_test.go"},
	{of: []string{"cluster/acl"}, dir: "cluster/acl", files: "*_test.go"},
	{of: []string{"cluster/importer"}, dir: "cluster/importer", files: "*_test.go"},
	{of: []string{"cluster/session", "cache/script"}, dir: "cluster/session", files: "*_test.go"},
	{of: []string{migrateDir, "cluster/importer"}, dir: migrateDir, files: "*_test.go"},
	{
		of: []string{"cluster/netio", "cluster/cli/admincli", migrateDir}, dir: "cluster/netio",
		files: "finish_test.go forward_test.go forward_pipeline_test.go healthcheck_test.go import*_test.go restore*_test.go",
	},
	{of: []string{"gossip"}, dir: "gossip", files: "goals_test.go"},
	{
		of: []string{"cluster/replica", "persist"}, dir: "cluster/replica", slow: realTime, deep: realTime,
	},
	{
		of: []string{"cluster/origin"}, dir: "cluster/origin", slow: "^TestSearchFindsNoOldValue$", deep: "^TestSearchFindsNoOldValue$", deeper: flags("search.states", 300_000),
	},
	{of: []string{"cluster/origin/driver/autodepends", "cluster/origin/mysql/expandedquery"},
		dir: "cluster/origin/mysql/expandedquery", files: "*_test.go"},
	{of: []string{"cluster/origin/driver/lookup_share.go"}, dir: "cluster/origin/driver",
		files: "lookup_share_test.go"},
	{of: []string{"cluster/node", originsDir}, dir: "cluster/node", files: "origins_invalidate_sim_test.go"},
	{of: []string{originsDir + "/follow_failover.go", originsDir + "/follow_notices.go",
		originsDir + "/command_sync.go"}, dir: "cluster/clustertest", files: "fresh_test.go"},
	{of: []string{commitDir, entryDir}, dir: commitDir, files: "*_test.go"},
	{of: []string{"cluster/session", "cluster/node/client_pipeline.go"}, dir: "cluster/clustertest",
		files: "longrounds_test.go sidebyside_test.go"},
	{
		of:  []string{"cluster/node", originsDir, commitDir, entryDir, "cluster/session", "cluster/origin"},
		dir: "cluster/node", files: "save_*_test.go pause_*_test.go client_shutdown_*_test.go multi_*_test.go " +
			"blocked_*_test.go forward_*_test.go origin*_test.go",
		fast: flags("sim.seeds", 20),
	},
	{of: []string{"cluster/node", commitDir, entryDir}, dir: "cluster/node/nodetest",
		files: "copies_test.go", fast: flags("sim.seeds", 20)},
	{of: []string{"cluster/replica", "cluster", "cluster/topology"}, dir: "cluster/clustertest",
		files: "splits_test.go"},
	{
		of: []string{"cluster/replica", "raft", "persist"}, dir: "cluster/replica/replicatest", random: "^TestSimulatedGroupsKeepTheirPromises$",
		args:    func(from, n int) []string { return flags("sim.from", from, "sim.seeds", n) },
		atSeed:  regexp.MustCompile(`-sim\.seed=(\d+)`),
		largest: 64,
	},
	{
		of:  []string{"cluster", "cluster/node", originsDir, commitDir, entryDir, "cluster/session"},
		dir: "cluster/clustertest", slow: clusters, random: clusters,
		args:    func(from, n int) []string { return flags("sim.from", from, "sim.seeds", n) },
		atSeed:  regexp.MustCompile(`-sim\.seed=(\d+)`),
		largest: 100,
		fast:    []string{"-test.timeout=8m"},
	},
	{of: []string{"raft", "cluster/replica", "cluster/peer"}, dir: "cluster/clustertest", files: "flow_test.go"},
}

const (
	commitDir  = "cluster/commit"
	originsDir = "cluster/origin/origincache"
	migrateDir = "cluster/importer/importio"

	spellingDir = "cluster/origin/driver/keyvariants"
	entryDir    = "cluster/commit/entry"

	crashes  = "TestEveryCrashLeavesALogThatStarts"
	clusters = "^TestSimulatedClustersKeepTheirPromises$"
	realTime = "^TestGroupsOnGoroutinesAndFiles$"
)

func flags(pairs ...any) (all []string) {
	for i := 0; i < len(pairs); i += 2 {
		all = append(all, fmt.Sprintf("-%s=%d", pairs[i], pairs[i+1]))
	}
	return all
}

// byName runs the fast tests, all in one process.
func (s *suite) byName(t *testing.T, r *trial) killer {
	args := []string{"-test.failfast"}
	if s.files != "" {
		args = append(args, "-test.run", s.testsOf(t))
	}
	if s.slow != "" {
		args = append(args, "-test.skip", s.slow)
	}
	if len(args) == 1 {
		return killer{}
	}
	if out := r.kills(t, s.dir, append(args, s.fast...)...); out != "" {
		return killer{"fast tests", failed(out), namedTest{s.dir, culprit(out), s.fast}}
	}
	return killer{}
}

var testName = regexp.MustCompile(`(?m)^func (Test\w+)\(t \*testing`)

// testsOf returns a pattern for the tests in s.files.
func (s *suite) testsOf(t *testing.T) string {
	return "^(" + strings.Join(s.testsIn(t, s.files), "|") + ")$"
}

// testsIn returns the names of the tests in some files of the suite.
func (s *suite) testsIn(t *testing.T, patterns string) (names []string) {
	var files []string
	for _, pattern := range strings.Fields(patterns) {
		some, err := filepath.Glob(filepath.Join(root, s.dir, pattern))
		require.NoError(t, err)
		require.NotEmpty(t, some, pattern)
		files = append(files, some...)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, m := range testName.FindAllStringSubmatch(string(text), -1) {
			names = append(names, m[1])
		}
	}
	require.NotEmpty(t, names)
	return names
}

// If a test is renamed, a pattern with its old name runs no test at all, and so no mutant fails.
func TestSuitesNameExistingTests(t *testing.T) {
	for _, s := range suites {
		there := s.testsIn(t, "*_test.go")
		if s.files != "" {
			s.testsIn(t, s.files) // fails for a pattern without a file
		}
		for _, pattern := range []string{s.slow, s.random, s.deep} {
			for _, name := range strings.FieldsFunc(pattern, func(r rune) bool { return strings.ContainsRune("^(|)$", r) }) {
				assert.Contains(t, there, name, "tests of %s", s.dir)
			}
		}
	}
}

// A mutant without a named test or a suite would survive only on the day that it is picked.
func TestEachMutantHasASuite(t *testing.T) {
	for _, m := range mutants(t) {
		if m.test.name == "" {
			assert.True(t, slices.ContainsFunc(suites, m.belongsTo), "no suite tests %s in %s", m.name, m.dir())
		}
	}
}

// worlds returns how many seeds it takes to find the mutant, for each of several first seeds.
func (s *suite) worlds(t *testing.T, r *trial, bases int) (seeds []int) {
	if s.random == "" {
		return nil
	}
	for n := range bases {
		seeds = append(seeds, s.seeds(t, r, firstSeed(n)))
	}
	return seeds
}

func firstSeed(base int) int { return 1 + base*1000 }

// seeds returns how many seeds, starting at from, it takes to find the mutant, or never if none of them finds it.
func (s *suite) seeds(t *testing.T, r *trial, from int) int {
	limit := *maxSeeds
	if s.largest > 0 {
		limit = min(limit, s.largest)
	}
	for n, done := 1, 0; done < limit; done, n = done+n, n*4 {
		n = min(n, limit-done)
		out := r.kills(t, s.dir, append(s.args(from+done, n), "-test.failfast", "-test.run", s.random)...)
		if out == "" {
			continue
		}
		if at := s.atSeed.FindStringSubmatch(out); at != nil {
			if seed, _ := strconv.Atoi(at[1]); seed >= from {
				return seed - from + 1
			}
		}
		return done + n
	}
	return never
}

var failure = regexp.MustCompile(`(?m)^ *--- FAIL: (\S+)`)

// failed returns the name of the first test that failed, with its subtest if there is one.
func failed(out string) string {
	name := ""
	for _, m := range failure.FindAllStringSubmatch(out, -1) {
		if name == "" || strings.HasPrefix(m[1], name+"/") {
			name = m[1]
		}
	}
	switch {
	case strings.Contains(out, "panic: test timed out"):
		return name + " (hangs)"
	case strings.Contains(out, "panic: "):
		return name + " (panics)"
	case name == "":
		return strings.SplitN(strings.TrimSpace(out), "\n", 2)[0]
	}
	return name
}
