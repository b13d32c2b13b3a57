package mysqltest

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Database is one test's database on a shared server.
type Database struct {
	*Server
	Name string

	t testing.TB
}

// Database creates an empty database.
func (s *Server) Database(t testing.TB) *Database {
	t.Helper()
	d := &Database{Server: s, Name: fmt.Sprint("db", s.databases.Add(1)), t: t}
	s.sql(t, "mysql", "CREATE DATABASE "+d.Name)
	return d
}

// URL returns the URL for the superuser. parameters may be "".
func (d *Database) URL(parameters string) string {
	return fmt.Sprintf("mysql://admin:secret@127.0.0.1:%s/%s?%s", d.Port, d.Name, parameters)
}

// SQL runs statements in a new session and returns the rows, with | between columns.
func (d *Database) SQL(text string) string {
	d.t.Helper()
	return d.sql(d.t, d.Name, text)
}

// Client returns a command that runs a session. It reads statements, prints each result immediately, and exits on
// error.
func (d *Database) Client() *exec.Cmd { return d.client(d.Name) }

func (s *Server) client(database string) *exec.Cmd {
	return exec.Command("mariadb", "--no-defaults", "--socket="+s.dir+"/socket", "--user=root", "--skip-ssl",
		"--default-character-set=utf8mb4", "--batch", "--raw", "--skip-column-names", "--unbuffered", database)
}

func (s *Server) sql(t testing.TB, database, text string) string {
	t.Helper()
	cmd := s.client(database)
	cmd.Stdin = strings.NewReader(text)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return strings.ReplaceAll(strings.TrimSuffix(string(out), "\n"), "\t", "|")
}
