//go:build interop

package interop

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
)

// listed waits until ORIGIN LIST has a text in the line of a pattern.
func (p *process) listed(pattern, text string) {
	p.t.Helper()
	p.until(pattern+": "+text, func() bool {
		_, line, _ := strings.Cut(p.ask("ORIGIN", "LIST"), "\n"+pattern)
		line, _, _ = strings.Cut(line, "\n")
		return strings.Contains(line, text)
	})
}

// addTriggers creates the triggers of a line, and waits for its notices.
func (p *process) addTriggers(s *pgtest.Server, pattern string) {
	p.t.Helper()
	s.SQL(string(decoded(p.ask("ORIGIN", "SQL", pattern)).Text))
	p.listed(pattern, " up  ")
}

func TestFollowMissesNoChangeSilently(t *testing.T) { // origin:O17
	t.Parallel()
	s := pgtest.Start(t, "timezone = 'Asia/Tokyo'")
	s.SQL(`CREATE TABLE events (at timestamptz PRIMARY KEY, v text) PARTITION BY RANGE (at);
		CREATE TABLE early PARTITION OF events FOR VALUES FROM (MINVALUE) TO ('2030-01-01');
		INSERT INTO events VALUES ('2026-01-02 09:00', 'first')`)
	p := startProcess(t, "--origin", "event:*", s.URL(""), "table", "events", "as", "hash", "follow", "yes", "ttl", "0", "absent", "1h", "timeout", "1m")
	p.addTriggers(s, "event:*")
	sees := func(change, year, want string) {
		t.Helper()
		s.SQL(change)
		p.until(change, func() bool {
			return string(decoded(p.ask("HGET", "event:"+year+"-01-02 09:00:00+09", "v")).Text) == want
		})
	}
	sees("", "2026", "first")
	sees("SET timezone = 'UTC'; UPDATE events SET v = 'zone'", "2026", "zone")
	sees("SET session_replication_role = replica; UPDATE events SET v = 'replica'", "2026", "replica")
	sees("TRUNCATE early", "2026", "")
	sees("CREATE TABLE late PARTITION OF events DEFAULT; INSERT INTO late VALUES ('2031-01-02 09:00', 'late')", "2031", "late")
	sees("ALTER TABLE events DETACH PARTITION late", "2031", "")

	s.SQL(`ALTER TABLE events ENABLE TRIGGER "duva event:*"`)
	p.listed("event:*", "misses changes in the replication role: see ORIGIN SQL")
	sees("INSERT INTO events VALUES ('2026-01-02 09:00', 'still')", "2026", "still")
	s.SQL(`ALTER FUNCTION "duva event:*" SET timezone = 'UTC'`)
	p.listed("event:*", "another time zone")

	sees(`CREATE TABLE next (LIKE events INCLUDING ALL); INSERT INTO next VALUES ('2026-01-02 09:00', 'next');
		ALTER TABLE events RENAME TO old; ALTER TABLE next RENAME TO events`, "2026", "next")
	p.listed("event:*", "the table events has no trigger")
	p.addTriggers(s, "event:*")
	sees("UPDATE events SET v = 'again'", "2026", "again")
}

func TestFollowNeedsAConnectionThatPassesNotices(t *testing.T) { // origin:O17
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'old')")
	pooled := s.Pooler("transaction")
	p := startProcess(t,
		"--origin", "deaf:*", pooled, "table", "t", "follow", "yes", "timeout", "1m",
		"--origin", "direct:*", pooled, "table", "t", "follow", s.URL(""), "ttl", "0", "timeout", "1m",
		"--origin", "session:*", s.Pooler("session"), "table", "t", "follow", "yes", "ttl", "0", "timeout", "1m")
	for _, name := range []string{"direct", "session"} {
		p.addTriggers(s, name+":*")
		require.Contains(t, p.ask("GET", name+":1"), `"id":1`)
		s.SQL("UPDATE t SET v = '" + name + "'")
		p.until("the new value", func() bool { return strings.Contains(p.ask("GET", name+":1"), name) })
	}
	p.listed("deaf:*", "give the option follow a URL that leads to the database itself")
	assert.NotContains(t, p.ask("CONFIG", "GET", "origin"), "secret")
}
