package redistest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Redis returns the path of redis-server 8.8, taken from $REDIS8. It fails the test if the program is missing.
func Redis(t testing.TB) string {
	t.Helper()
	return program(t, "REDIS8", "redis-server", "8.8.0")
}

// Valkey returns the path of valkey-server 9.1, taken from $VALKEY9. It fails the test if the program is missing.
func Valkey(t testing.TB) string {
	t.Helper()
	return program(t, "VALKEY9", "valkey-server", "9.1.0")
}

// Tool returns the path of a program that comes with Redis 8.8, such as redis-cli or redis-check-rdb.
func Tool(t testing.TB, name string) string {
	t.Helper()
	return filepath.Join(filepath.Dir(Redis(t)), name)
}

// program returns the path in the given environment variable. name and version identify the conda-forge package to
// suggest if the program is missing.
func program(t testing.TB, variable, name, version string) string {
	t.Helper()
	problem := "is not set"
	if value := os.Getenv(variable); value != "" {
		path, err := exec.LookPath(value)
		if err == nil {
			return path
		}
		problem = "names no program (" + err.Error() + ")"
	}
	t.Fatalf("this test needs %[3]s %[4]s, but the variable %[1]s %[2]s. To install the server, run:\n"+
		"\tmicromamba create -y -p DIR -c conda-forge %[3]s=%[4]s && export %[1]s=DIR/bin/%[3]s",
		variable, problem, name, version)
	return ""
}
