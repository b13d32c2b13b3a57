package postgres

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/autodepends"
	"duva/cluster/origin/postgres/catalog"
	"duva/cluster/origin/postgres/querytree"
	"duva/config"
)

// logicalServer is a catalog.Server without a fault.
const logicalServer = `{"Version": 170000, "Level": "logical", "Published": true, "Complete": true, "Retained": 0}`

func TestARefusedLookupConcernsAllKeys(t *testing.T) {
	for answer, want := range map[string]bool{"7": false, refusedAnswer: true} {
		m := newMonitor(scriptedConn(t, answers{"SELECT $1": answer}))
		_, all, err := m.Lookup(new(driver.Origin), &config.Dependency{Query: "SELECT $1"}, [][][]byte{{nil}})
		require.NoError(t, err)
		assert.Equal(t, want, all)
	}
}

func TestTheVersionRisesWithEachNewFingerprint(t *testing.T) {
	a := answers{sessionQuery: "{}"}
	m, l := newMonitor(scriptedConn(t, a)), &driver.Origin{Settings: config.Origin{Table: "t"}}
	var versions []uint64
	for _, fingerprint := range []string{"a", "a", "b", "a"} {
		a["fingerprint"] = fingerprint
		status, err := m.inspect(l, "fingerprint", func(*driver.Origin) error { return nil })
		require.NoError(t, err)
		versions = append(versions, status.Version)
	}
	assert.Equal(t, []uint64{1, 1, 2, 3}, versions)
}

func TestDependenciesAreDerivedAgainAfterAMigration(t *testing.T) {
	a := answers{"SELECT to_regclass($1::text)": "", querytree.NamesQuery: "{}"}
	m := newMonitor(scriptedConn(t, a))
	l := &driver.Origin{Settings: config.Origin{Depends: []config.Dependency{{Table: autodepends.Auto}}}}
	for _, table := range []string{"old", "new"} {
		a[querytree.VersionQuery] = table + " "
		a[querytree.SchemaQuery] = fmt.Sprintf(`{"Version": %q, "Tables": [{"Name": %[1]q}]}`, table)
		require.NoError(t, m.derive(l))
		assert.Equal(t, []config.Dependency{{Table: table}}, m.followed(l))
	}
}

func TestALookupRunsWithTheSearchPathOfItsLine(t *testing.T) {
	m := newMonitor(scriptedConn(t, answers{"SELECT $1": "7"}))
	m.loaders["url"] = &loadSession{Path: "acme", Reloaded: "once"}
	l := &driver.Origin{Settings: config.Origin{URL: "url"}}
	_, _, err := m.Lookup(l, &config.Dependency{Query: "SELECT $1"}, [][][]byte{{nil}})
	require.NoError(t, err)
	assert.Equal(t, "acme", m.path)
}

func TestAStreamEndsWhenCommitsWouldWaitForIt(t *testing.T) {
	a := answers{catalog.ServerQuery: logicalServer}
	s := &logSource{monitor: newMonitor(scriptedConn(t, a)), stream: scriptedConn(t, nil)}
	require.NoError(t, s.Guard())
	a[catalog.ServerQuery] = `{"Synchronous": "*", ` + logicalServer[1:]
	assert.ErrorContains(t, s.Guard(), "would count as a synchronous standby")
}

func TestALineWaitsForTheWritersFromBeforeItsPublication(t *testing.T) {
	a := answers{catalog.ServerQuery: `{"Version": 170000, "Level": "logical"}`, openWriters: "{3/7}"}
	l := &driver.Origin{Settings: config.Origin{Get: "SELECT 1"}}
	s := &logSource{monitor: newMonitor(scriptedConn(t, a)), origins: map[*driver.Origin]*publishedOrigin{l: {}}}
	require.ErrorContains(t, s.diagnose(l), "does not exist")
	a[catalog.ServerQuery] = logicalServer
	assert.ErrorIs(t, s.diagnose(l), errOpenWriters)
	a[openWriters] = ""
	assert.NoError(t, s.diagnose(l))
}
