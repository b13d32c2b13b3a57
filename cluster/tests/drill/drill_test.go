//go:build processes

package drill

import (
	"flag"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/cluster/tests/releasetest"
	"duva/resp/redistest"
)

var (
	programFlag  = flag.String("drill.program", "", "the path of the binary under test; by default it is built")
	settingsFlag = flag.String("drill.settings", "", "further settings, such as 'reads lease; maxmemory-samples 9'")
	fromFlag     = flag.String("drill.from", releasetest.Last, "the commit to upgrade from; empty: no upgrade")
	duration     = flag.Duration("drill.duration", 0, "repeat the accidents of each mode for this long")
	mebibytes    = flag.Int("drill.maxmemory", 32, "maxmemory in MiB, at least 32; the machines and disks follow it")
	pageBytes    = flag.Int("drill.page", 1000, "the mean size of a cached page in bytes")
)

func TestMain(m *testing.M) { porttest.Main(m) }

func maxMemory() int { return *mebibytes << 20 }

// mode is a way to run servers.
type mode struct {
	name       string
	nodes      int
	logged     bool
	onlyQueues bool
}

var modes = []mode{
	{name: "replicated", nodes: 3, logged: true},
	{name: "standalone", nodes: 1},
	{name: "log", nodes: 1, logged: true},
	{name: "queues", nodes: 1, onlyQueues: true},
	{name: "queues-log", nodes: 1, logged: true, onlyQueues: true},
}

// setting is a name and a value.
type setting struct{ name, value string }

// subject is a server that goes through the drill.
type subject struct {
	name     string
	program  string
	earlier  string // the program before the upgrade; empty: there is no upgrade
	policy   string // the LRU policy that holds unless the settings name another one
	settings []setting
	redis    bool
}

// underTest returns the subject that the flags describe.
func underTest(t *testing.T) subject {
	s := subject{name: "Duva", program: *programFlag, policy: "volatile-lru"}
	if s.program == "" {
		s.program = porttest.Program(t)
	}
	require.True(t, filepath.IsAbs(s.program), "-drill.program needs an absolute path")
	if *fromFlag != "" {
		s.earlier = releasetest.Program(t, *fromFlag)
	}
	for line := range strings.SplitSeq(*settingsFlag, ";") {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if name != "" {
			s.settings = append(s.settings, setting{name, value})
		}
		if name == "maxmemory-policy" && strings.HasPrefix(value, "allkeys-") {
			s.policy = "allkeys-lru"
		}
	}
	return s
}

func TestProcessesDoNoHarmToAnApplication(t *testing.T) {
	libraries, duva := installLibraries(t), underTest(t)
	var controls []subject
	if !testing.Short() {
		redis, last := redistest.Redis(t), releasetest.Program(t, releasetest.Last)
		controls = []subject{
			{name: "Redis", program: redis, earlier: redis, policy: duva.policy, redis: true},
			{name: "last release", program: last, earlier: last, policy: duva.policy},
		}
	}
	for _, m := range modes {
		if testing.Short() && m.onlyQueues && m.logged {
			continue
		}
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			var results []*tally
			run := func(s subject, accidents func(*application)) {
				t.Run(s.name, func(t *testing.T) {
					result := &tally{subject: s.name}
					results = append(results, result)
					a := newApplication(newSite(t, m, s, result), libraries)
					a.begin()
					accidents(a)
					a.inspect()
				})
			}
			rounds := 0
			run(duva, func(a *application) {
				for end := time.Now().Add(*duration); rounds == 0 || time.Now().Before(end); rounds++ {
					a.round()
				}
			})
			require.NotEmpty(t, results, "-run must select Duva, whose rounds the controls repeat")
			for _, control := range controls {
				run(control, func(a *application) {
					for range rounds {
						a.round()
					}
				})
			}
			t.Logf("%s, rounds: %d\n%s", m.name, rounds, table(results))
			assert.Empty(t, results[0].worseThan(results[1:]...))
		})
	}
}
