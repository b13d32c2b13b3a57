//go:build interop

package sqldrivers

import (
	"bufio"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/origin/mysql/mysqltest"
	"duva/cluster/origin/postgres/pgtest"
	"duva/cluster/tests/certtest"
)

const (
	postgres = "PostgreSQL"
	mysql    = string(mysqltest.MySQL)
	mariadb  = string(mysqltest.MariaDB)
)

var products = []string{postgres, mysql, mariadb}

// authority signs the certificates of all servers.
var authority = certtest.NewSigner("authority")

// server is the process of a database.
type server interface {
	Stop()
	Restart()
	Crash()
}

// database is the part of a server that belongs to one test.
type database struct {
	server
	t       testing.TB
	product string
	url     string                   // of the superuser; it ends with "?"
	sql     func(text string) string // returns the rows, with | between columns
	client  func() *exec.Cmd
}

// startServer starts a server that offers TLS, and returns a function that creates an empty database in it.
func startServer(t testing.TB, product string) func(testing.TB) *database {
	if product == postgres {
		return startPostgres(t)
	}
	cert, key := authority.Issue("database")
	s := mysqltest.Start(t, mysqltest.Product(product),
		"--ssl-cert="+file(t, cert), "--ssl-key="+file(t, key), "--ssl-ca="+file(t, authority.PEM()),
		"--loose-mysql-native-password=ON",
		"--default-time-zone=+09:00", "--sql-mode=") // Duva must not rely on these two
	return func(t testing.TB) *database {
		db := s.Database(t)
		return &database{server: s, t: t, product: product, url: db.URL(""), client: db.Client,
			sql: func(text string) string { return db.SQL("SET time_zone = '+00:00';\n" + text) }}
	}
}

func startPostgres(t testing.TB) func(testing.TB) *database {
	s := pgtest.Start(t, "wal_level = logical", "timezone = UTC")
	cert, key := authority.Issue("database")
	s.File("data/server.crt", string(cert))
	s.File("data/server.key", string(key))
	s.File("data/root.crt", string(authority.PEM()))
	s.File("data/pg_hba.conf", `host all by_md5 all md5
		host all by_password all password
		hostssl all certified all scram-sha-256 clientcert=verify-ca
		hostnossl all encrypted,certified all reject
		host all all all scram-sha-256`)
	s.SQL("ALTER SYSTEM SET ssl = on; ALTER SYSTEM SET ssl_ca_file = 'root.crt'")
	s.Restart()
	databases := 0
	return func(t testing.TB) *database {
		databases++
		s.SQL(fmt.Sprint("CREATE DATABASE db", databases))
		address := fmt.Sprintf("postgres://postgres:secret@127.0.0.1:%s/db%d?", s.Port, databases)
		client := func() *exec.Cmd { return exec.Command("psql", address, "-XAtq", "-v", "ON_ERROR_STOP=1") }
		return &database{server: s, t: t, product: postgres, url: address, client: client,
			sql: func(text string) string { return output(t, client(), text) }}
	}
}

func output(t testing.TB, cmd *exec.Cmd, input string) string {
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return strings.TrimSuffix(string(out), "\n")
}

// file returns the path of a new file.
func file(t testing.TB, content []byte) string {
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, content, 0o600))
	return path
}

// dialect returns the text for the database's product.
func (db *database) dialect(forPostgres, forMySQL string) string {
	if db.product == postgres {
		return forPostgres
	}
	return forMySQL
}

// as returns the database with the URL of another user.
func (db *database) as(user, password, parameters string) *database {
	address, err := url.Parse(db.url + parameters)
	require.NoError(db.t, err)
	address.User = url.UserPassword(user, password)
	other := *db
	other.url = address.String()
	return &other
}

// session opens a connection that lasts, and returns a function that runs statements without rows in it.
func (db *database) session() func(text string) {
	cmd := db.client()
	in, err := cmd.StdinPipe()
	require.NoError(db.t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(db.t, err)
	cmd.Stderr = os.Stderr
	require.NoError(db.t, cmd.Start())
	db.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	lines := bufio.NewScanner(out)
	return func(text string) {
		_, err := fmt.Fprintf(in, "%s;\nSELECT 'done';\n", text)
		require.NoError(db.t, err)
		lines.Scan()
		require.Equal(db.t, "done", lines.Text(), text)
	}
}

// createCounters creates the table counters, with ids from 1 and zeros in the column n.
func (db *database) createCounters(rows int) {
	values := make([]string, rows)
	for i := range values {
		values[i] = fmt.Sprintf("(%d, 0)", i+1)
	}
	db.sql("CREATE TABLE counters (id int PRIMARY KEY, n int)")
	db.sql("INSERT INTO counters VALUES " + strings.Join(values, ","))
}
