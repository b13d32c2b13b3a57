package release

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node"
	"duva/cluster/tests/releasetest"
	"duva/resp/proctest"
)

// release is a version of the program whose files are in testdata.
type release struct {
	version string
	commit  string // empty until the release is published
	level   int    // of the clusters that it creates
}

var releases = []release{
	{"0.1.0", "9c11453", 3},
	{"0.2.0", "edf9e4da", 4},
	{"0.3.0", "337bbccd", 5},
	{"0.4.0", "f0e9dca8", 6},
	{"0.5.0", "336aa25e", 7},
	{"0.6.0", "b1ba9bd3", 8},
	{"0.7.0", "b877204d", 9},
	{"0.8.0", "c24a0471", 10},
	{"0.9.0", "00c10a84", 11},
	{"0.10.0", "51fd8299", 12},
	{"1.0.0", "713f724e", 12},
	{"1.1.0", "09ee1c69", 12},
	{"2.0.0", "", 13},
}

// published are the releases that have a commit, from which a test can build them.
var published = slices.DeleteFunc(slices.Clone(releases), func(r release) bool { return r.commit == "" })

var lastPublished = published[len(published)-1]

func TestOtherPackagesKnowTheLastRelease(t *testing.T) {
	assert.Equal(t, lastPublished.commit, releasetest.Last)
}

func TestOnlyAnUnpublishedReleaseHasThisVersion(t *testing.T) {
	version, _, _ := strings.Cut(node.Version, "+")
	for _, r := range releases {
		assert.Equal(t, r.commit == "", r.version == version, r.version)
	}
}

// mode is a way to run servers.
type mode struct {
	name       string
	level      int    // of the first release that has it
	since      string // that release's version, if it is not the first of its level
	servers    int
	settings   []string
	databases  []string // that get keys
	splits     bool     // the replicated cluster becomes a sharded one
	compresses bool     // the servers also get records, which their snapshots hold compressed
}

var (
	oneDatabase, twoDatabases = []string{"0"}, []string{"0", "15"}

	withDump = mode{name: "dump", level: 3, servers: 1, databases: twoDatabases,
		settings: []string{"--aclfile", "users.acl"}}
	withLog = mode{name: "log", level: 3, servers: 1, databases: twoDatabases,
		settings: []string{"--aclfile", "users.acl", "--appendonly", "yes", "--save", ""}}
	sharded = mode{name: "cluster", level: 3, servers: 3, databases: oneDatabase,
		settings: []string{"--cluster"}}
	inMemory = mode{name: "memory", level: 4, servers: 3, databases: oneDatabase,
		settings: []string{"--cluster", "--storage", "memory"}}
	replicated = mode{name: "replicated", level: 4, servers: 3, databases: twoDatabases,
		settings: []string{"--replicated"}}
	afterSplit = mode{name: "split", level: 5, servers: 3, databases: twoDatabases,
		settings: []string{"--replicated"}, splits: true}
	compressed = mode{name: "compressed", level: 10, servers: 1, databases: twoDatabases,
		settings: withLog.settings, compresses: true}
	withHome = mode{name: "spread", level: 10, servers: 3, databases: twoDatabases,
		settings: []string{"--replicated", "--spread-keys", "first:1*,second:1*,second:swept:*,unsent:*"},
		splits:   true, compresses: true}
	compressedDump = mode{name: "compressed-dump", level: 12, since: "1.1.0", servers: 1, databases: twoDatabases,
		settings: []string{"--aclfile", "users.acl", "--save-compressed", "yes"}, compresses: true}
)

// has reports whether the release can run in a mode.
func (r release) has(m mode) bool {
	since := slices.IndexFunc(releases, func(r release) bool { return r.version == m.since })
	return m.level <= r.level && since <= slices.Index(releases, r)
}

// hasLog reports whether the servers have a write-ahead log.
func (m mode) hasLog() bool { return m.name != withDump.name && m.name != compressedDump.name }

// inModes runs a parallel subtest for each of the modes that the release has.
func (r release) inModes(t *testing.T, modes []mode, test func(*testing.T, mode)) {
	for _, m := range modes {
		if r.has(m) {
			t.Run(m.name, func(t *testing.T) {
				t.Parallel()
				test(t, m)
			})
		}
	}
}

// flags returns the settings of each server. With them, those of a cluster also find each other at new addresses.
func (m mode) flags(all []*server) []string {
	if m.servers == 1 {
		return slices.Concat(m.settings, m.compression())
	}
	return slices.Concat(m.settings, m.compression(), []string{"--join", addresses(all)}, shortDelay)
}

func (m mode) compression() []string {
	if m.compresses {
		return []string{"--compression", "yes"}
	}
	return nil
}

// fillFirst writes the values of the first round, and the records of a mode that compresses.
func (m mode) fillFirst(of release, all []*server) {
	switch {
	case m.compresses && m.hasLog():
		snapshotRecords(of.level, all...)
	case m.compresses:
		writeRecords(of.level, all...)
	}
	all[0].fill(of, rounds[0], m.databases...)
}

// contents returns the lines for the values of some rounds, and for the records of a mode that compresses.
func (m mode) contents(s *server, of release, rounds []string) []string {
	lines := s.contents(of, rounds, m.databases...)
	if m.compresses {
		lines = append(lines, s.digestOfRecords(of.level))
	}
	return lines
}

// addresses returns the value of the setting join.
func addresses(all []*server) string {
	var list []string
	for _, s := range all {
		list = append(list, s.address())
	}
	return strings.Join(list, ",")
}

var shortDelay = []string{"--shutdown-delay", "100ms"}

// start starts all servers, and waits until they are ready.
func (m mode) start(all []*server, program string, more ...string) {
	for _, s := range all {
		s.start(program, slices.Concat(m.flags(all), more)...)
	}
	awaitReady(all...)
}

// split splits the shard of slot 0, and waits until the cluster has a number of shards.
func split(all []*server, shards int) {
	_, err := proctest.Ask(all[0].address(), "CLUSTER", "SPLIT", "SLOT", "0", "FORCE")
	require.NoError(all[0].t, err)
	for _, s := range all {
		s.awaitText(clusterInfo, "cluster_shards:"+strconv.Itoa(shards)+"\r", "cluster_shards_splitting:none")
	}
	awaitReady(all...)
}
