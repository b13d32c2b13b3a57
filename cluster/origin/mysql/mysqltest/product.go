package mysqltest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp/proctest"
)

// Product is a kind of server.
type Product string

// The products that Start can start.
const (
	MySQL   Product = "MySQL"
	MariaDB Product = "MariaDB"
)

// Products lists all products.
var Products = []Product{MySQL, MariaDB}

// program returns the path of the server binary. It calls proctest.Missing if that is not installed. MariaDB is
// required for both products, because it supplies the client.
func (p Product) program(t testing.TB) string {
	t.Helper()
	path, err := exec.LookPath("/usr/sbin/mariadbd")
	if err != nil {
		proctest.Missing(t, "MariaDB", "run apt-get install mariadb-server")
	}
	if p == MariaDB {
		return path
	}
	if test, ok := t.(*testing.T); ok {
		simtest.Slow(test) // a short run skips MySQL, and tests only MariaDB
	}
	path, err = exec.LookPath(os.Getenv("MYSQLD"))
	if err != nil {
		proctest.Missing(t, "MySQL", "set MYSQLD to the path of mysqld, which .ci/run tools installs")
	}
	return path
}

// flags returns the flags for a small server that does not wait for its disk.
func (p Product) flags(data string) []string {
	flags := []string{"--no-defaults", "--datadir=" + data, "--innodb-buffer-pool-size=32M",
		"--innodb-doublewrite=OFF", "--innodb-flush-log-at-trx-commit=2", "--innodb-use-native-aio=OFF"}
	if os.Getuid() == 0 {
		flags = append(flags, "--user=root")
	}
	if p == MariaDB {
		return append(flags, "--innodb-log-file-size=16M")
	}
	return append(flags, "--innodb-redo-log-capacity=16M", "--innodb-flush-method=nosync",
		"--innodb-log-writer-threads=OFF", "--performance-schema=OFF")
}

// template returns a freshly initialized data directory. Initializing one takes longer than most tests, so it is cached
// in the user's cache directory for each build of the server.
func (p Product) template(t testing.TB) string {
	t.Helper()
	program := p.program(t)
	build, err := os.Stat(program)
	require.NoError(t, err)
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	template := filepath.Join(cache, "duva-mytest", fmt.Sprintf("%s-%d-%d", p, build.Size(), build.ModTime().Unix()))
	if _, err := os.Stat(template); err == nil {
		return template
	}
	require.NoError(t, os.MkdirAll(filepath.Dir(template), 0o700))
	data, err := os.MkdirTemp(filepath.Dir(template), "new")
	require.NoError(t, err)
	defer os.RemoveAll(data)
	flags := []string{"--initialize-insecure"}
	if p == MariaDB {
		program, flags = "mariadb-install-db", []string{"--auth-root-authentication-method=normal", "--skip-test-db"}
	}
	out, err := exec.Command(program, append(p.flags(data), flags...)...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.NoError(t, os.RemoveAll(data+"/auto.cnf"))      // each server needs its own UUID
	if err := os.Rename(data, template); !os.IsExist(err) { // another test may have created it first
		require.NoError(t, err)
	}
	return template
}
