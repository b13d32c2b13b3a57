package mysql

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/mysql/binlog"
	"duva/cluster/origin/mysql/binlogcheck"
	"duva/cluster/origin/mysql/mywire"
	"duva/config"
)

const lockTimeout = 1205

// scriptedMonitor returns the monitor of a MariaDB whose log ends at the position 200.
func scriptedMonitor(t *testing.T, a answers) *monitor {
	a["DATABASE()"], a["GLOBAL VARIABLES"] = oneRow("shop", "ada@%"), oneRow("version", "11.4-MariaDB")
	a["MASTER STATUS"], a["Slaves_running"] = oneRow("log.0", "200", "", ""), oneRow("Slaves_running", "0")
	a["global.read_only"], a["gtid_slave_pos"] = oneRow("0"), oneRow("")
	m, err := newMonitor(scriptedConn(t, a))
	require.NoError(t, err)
	return m
}

func TestARefusedLookupConcernsAllKeys(t *testing.T) {
	for want, a := range map[bool]answer{false: oneRow("7"), true: {code: lockTimeout}} {
		m, d := scriptedMonitor(t, answers{"duva_stars": a}), &config.Dependency{Query: "SELECT $1"}
		_, all, err := m.Lookup(lineWithQueries(), d, [][][]byte{keyOne.Stars})
		require.NoError(t, err)
		assert.Equal(t, want, all)
	}
}

func TestALockDoesNotMakeAQueryIllegible(t *testing.T) {
	_, refusal, err := scriptedMonitor(t, answers{"TABLE t": {code: lockTimeout, early: true}}).trace("TABLE t")
	assert.NoError(t, refusal)
	assert.True(t, mywire.HasCode(err, lockTimeout), err)
}

func TestOnlyEarlierCommitsDelayFollowing(t *testing.T) {
	a := answers{"gtid_owned": oneRow("uuid:5#1:6#2")}
	m := scriptedMonitor(t, a)
	m.Server["version"] = "8.4"
	held, err := m.heldCommits()
	require.NoError(t, err)
	for owned, want := range map[string]bool{"uuid:6#2": true, "uuid:7#1": false, "": false} {
		a["gtid_owned"] = oneRow(owned)
		still, err := held()
		require.NoError(t, err)
		assert.Equal(t, want, still, owned)
	}
}

func TestReplicationBetweenTwoChecksIsNoticed(t *testing.T) {
	a := answers{}
	m := scriptedMonitor(t, a)
	require.NoError(t, m.checkRole())
	a["gtid_slave_pos"] = oneRow("0-2-9")
	assert.ErrorIs(t, m.checkRole(), binlogcheck.ErrUnlogged)
}

func TestATokenWaitsForTheEndOfTheLog(t *testing.T) {
	for position, want := range map[uint64][]changes.Commit{199: nil, 200: {{Token: "a", End: 200}}} {
		s := &logSource{monitor: scriptedMonitor(t, answers{})}
		s.stream = &stream{Conn: s.conn.Conn, position: position}
		require.NoError(t, errors.Join(s.Mark("a")))
		commits, _, err := s.Read()
		require.NoError(t, err)
		assert.Equal(t, want, commits)
	}
}

func TestAnAuditWaitsForTheCatalogAndThenForTheStream(t *testing.T) {
	s := &logSource{monitor: scriptedMonitor(t, answers{})}
	statements := []binlog.Statement{{Schema: "shop", SQL: "DELETE FROM t"}}
	s.audits.note(binlog.Transaction{ID: 1, End: 100, Statements: statements})
	assert.False(t, s.endAudit(1))
	require.NoError(t, s.askCatalog())
	assert.False(t, s.endAudit(1))
	s.audits.note(binlog.Transaction{End: 200})
	assert.True(t, s.endAudit(1))
}

func TestTheFurtherFramesOfAnEventAreSkipped(t *testing.T) {
	s, in := &stream{decoder: binlog.NewDecoder(100)}, mywire.AppendPacket(nil, 0, make([]byte, 1<<24+100))
	ended, used, err := s.decode(in, new(binlog.Tables))
	require.NoError(t, err)
	assert.Len(t, ended, 1)
	assert.Equal(t, len(in), used)
}
