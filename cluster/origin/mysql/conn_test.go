package mysql

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/mytable"
	"duva/cluster/origin/mysql/mywire"
	"duva/config"
	"duva/config/pgurl"
)

var keyOne = origin.Key{Name: []byte("k:1"), Stars: [][]byte{[]byte("1")}}

func lineWithQueries() *driver.Origin {
	return &driver.Origin{
		Settings: config.Origin{Pattern: "k:*", Get: "SELECT v($1)", Set: "REPLACE t VALUES ($1, $2)"},
	}
}

func loadKeyOne(t *testing.T, c *conn, l *driver.Origin) (value string, refusal error) {
	done := func(f origin.Found, err error) { value, refusal = string(f.Value), err }
	_, err := c.Load([]*driver.Load{{Origin: l, Key: keyOne, Done: done}})
	require.NoError(t, err)
	return value, refusal
}

func TestALoginWithoutTLSNeedsConsent(t *testing.T) {
	for mode, allowed := range map[string]bool{"disable": true, "prefer": true, "require": false, "verify-ca": false} {
		c := scriptedConn(t, answers{})
		target, err := pgurl.ParseMySQL("mysql://ada@db/shop?sslmode=" + mode)
		require.NoError(t, err)
		c.db = &database{target: target}
		c.In = mywire.AppendPacket(nil, 0, append([]byte{10}, make([]byte, 45)...)) // a greeting without capabilities
		_, err = c.greet(time.Time{})
		assert.Equal(t, allowed, err == nil, "%s: %v", mode, err)
	}
}

func TestAMigrationRenewsDescriptionsAndStatements(t *testing.T) {
	c, l := scriptedConn(t, answers{"SELECT v": oneRow("a")}), lineWithQueries()
	for range 2 {
		before := c.described[l]
		l.SetSpelling(nil)
		value, err := loadKeyOne(t, c, l)
		require.NoError(t, err)
		assert.Equal(t, "a", value)
		assert.NotSame(t, before, c.described[l])
	}
}

func TestALoadReadsItsWarnings(t *testing.T) {
	for code, want := range map[string]string{"1287": "a", "1260": ""} { // old syntax, and a cut value
		a := answers{"SELECT v": {row: []string{"a"}, warnings: 1}, "WARNINGS": oneRow("Warning", code, "")}
		value, err := loadKeyOne(t, scriptedConn(t, a), lineWithQueries())
		assert.Equal(t, want, value, code)
		assert.Equal(t, want == "", err != nil, code)
	}
}

func TestAPipelineReportsItsFirstRefusal(t *testing.T) {
	s := &session{conn: scriptedConn(t, answers{"DO 2": {code: 1062}})}
	results, err := s.run([]mytable.Request{{SQL: "DO 1"}, {SQL: "DO 2"}, {SQL: "DO 3"}}...)
	assert.Len(t, results, 1)
	assert.True(t, mywire.HasCode(err, 1062), err)
}

func TestACommitWithoutAnAnswerMayBeStored(t *testing.T) {
	s := &driver.Store{Origin: lineWithQueries(), To: 1, Writes: []origin.Write{{Key: keyOne}}}
	require.Error(t, scriptedConn(t, answers{"COMMIT": {lost: true}}).Store(s))
	assert.True(t, s.Sent)
}

func TestOnlyTheSameServerSharesIDs(t *testing.T) {
	c := scriptedConn(t, answers{"Uptime": oneRow("Uptime", "3600")})
	c.direct, c.server, c.greeting.ID = true, "a", 1
	assert.True(t, c.sharesIDs(&conn{server: "a", greeted: time.Now()}, time.Time{}))
	assert.False(t, c.sharesIDs(&conn{server: "b", greeted: time.Now()}, time.Time{}), "a switchover")
	assert.False(t, c.sharesIDs(&conn{server: "a"}, time.Time{}), "a restart")
}
