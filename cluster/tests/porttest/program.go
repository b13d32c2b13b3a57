package porttest

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

var built struct {
	once      sync.Once
	dir       string
	temporary bool // Main removes dir
	err       error
}

// Main runs the tests of a package that use Program. Call it in TestMain.
func Main(m *testing.M) {
	flag.Parse()
	status := m.Run()
	if built.temporary {
		_ = os.RemoveAll(built.dir)
	}
	os.Exit(status)
}

// Program returns the path of the program, which the first call builds. If TEST_PROGRAM_DIR is set, all test binaries
// build it in that directory, so go build links it only once.
func Program(t testing.TB) string {
	built.once.Do(func() {
		if built.dir = os.Getenv("TEST_PROGRAM_DIR"); built.dir == "" {
			built.dir, built.err = os.MkdirTemp("", "duva")
			built.temporary = true
		}
		if built.err == nil {
			out, err := exec.Command("go", "build", "-o", built.dir, "duva").CombinedOutput()
			if err != nil {
				built.err = fmt.Errorf("go build: %w\n%s", err, out)
			}
		}
	})
	require.NoError(t, built.err)
	return filepath.Join(built.dir, "duva")
}
