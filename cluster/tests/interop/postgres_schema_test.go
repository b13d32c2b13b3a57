//go:build interop

package interop

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/postgres/pgtest"
	"duva/cluster/tests/porttest"
)

func TestAURLForThePublicSchemaReachesNoOtherTable(t *testing.T) {
	t.Parallel()
	s := pgtest.Start(t)
	s.SQL(`CREATE TABLE users (id int PRIMARY KEY, name text); INSERT INTO users VALUES (1, 'ours');
		CREATE TABLE old_users (LIKE users INCLUDING ALL); INSERT INTO old_users VALUES (1, 'old');
		CREATE SCHEMA postgres; CREATE TABLE postgres.users (LIKE public.users INCLUDING ALL);
		INSERT INTO postgres.users VALUES (1, 'theirs')`)
	url := s.URL("schema=public")
	report, err := exec.Command(porttest.Program(t), "--check", "--dir", t.TempDir(),
		"--origin", "table:*", url, "table", "users", "timeout", "1m").CombinedOutput()
	assert.Error(t, err)
	assert.Regexp(t, `(?s)check failed.*write public\.users`, string(report))
	runRowSteps(t, s, startProcess(t,
		"--origin", "table:*", url, "table", "users", "write", "through", "timeout", "1m",
		"--origin", "query:*", url, "get", `SELECT name FROM "users" WHERE id = $1`, "timeout", "1m",
		"--origin", "exact:*", url, "table", "public.users", "timeout", "1m",
		"--origin", "other:*", url, "table", "old_users", "timeout", "1m",
	), []rowStep{
		{"GET|table:1", "write public.users"},
		{`SET|table:1|{"name":"new"}`, "write public.users"},
		{"GET|query:1", "write public.users"},
		{"GET|exact:1", "ours"},
		{"GET|other:1", "old"},
		{"sql SELECT name FROM postgres.users", "theirs"},
	})
}
