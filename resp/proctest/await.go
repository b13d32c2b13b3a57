package proctest

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Patience is the timeout for any condition or reply. Its only purpose is to end a test that hangs.
var Patience = flag.Duration("processes.patience", time.Minute, "the longest wait for anything")

// packageDir is the directory of the package under test. It is read before a test can change the directory.
var packageDir, _ = os.Getwd()

// Await calls try until it returns nil. After Patience, the test fails with the last error.
func Await(t testing.TB, try func() error) {
	t.Helper()
	if err := poll(try); err != nil {
		t.Fatalf("timeout after %v: %v", *Patience, err)
	}
}

// AwaitSetUp is like Await, but for a precondition of the test, such as the initial startup of its servers. CI retries
// the test once if this wait times out, so use Await for anything that the server guarantees, such as a restart, a
// failover or the arrival of a value.
func AwaitSetUp(t testing.TB, try func() error) {
	t.Helper()
	err := poll(try)
	if err == nil {
		return
	}
	if file := os.Getenv("TEST_RETRY_FILE"); file != "" {
		test, _, _ := strings.Cut(t.Name(), "/")
		appendLine(t, file, fmt.Sprintf("%s\t%s\t%.200q", packageDir, test, err))
		t.Skipf("timeout in the set-up, so the test must run again: %v", err)
	}
	t.Fatalf("timeout in the set-up after %v: %v", *Patience, err)
}

// poll calls try until it returns nil. Otherwise it returns the error from the first attempt that starts after Patience
// has elapsed.
func poll(try func() error) error {
	const longestPause = 10 * time.Millisecond
	end := time.Now().Add(*Patience)
	for pause := 50 * time.Microsecond; ; pause = min(2*pause, longestPause) {
		last := time.Now().After(end)
		if err := try(); err == nil || last {
			return err
		}
		<-time.After(pause)
	}
}

// Missing fails a test because a prerequisite is missing from this machine. If $TEST_ALLOW_MISSING is set, it calls
// LeaveOut and skips the test instead.
func Missing(t testing.TB, what, why string) {
	t.Helper()
	if os.Getenv("TEST_ALLOW_MISSING") == "" {
		t.Fatalf("this test needs %s: %s\nTo skip such tests, set TEST_ALLOW_MISSING=yes.", what, why)
	}
	LeaveOut(t, what)
	t.Skipf("this test needs %s: %s", what, why)
}

// LeaveOut records a skipped check in the file named by $TEST_LEFT_OUT_FILE. CI lists these checks in its last line of
// output.
func LeaveOut(t testing.TB, what string) {
	if file := os.Getenv("TEST_LEFT_OUT_FILE"); file != "" {
		appendLine(t, file, what)
	}
}

// appendLine appends a line with a single write, because the tests of several packages share the file.
func appendLine(t testing.TB, path, line string) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	require.NoError(t, err)
	defer file.Close()
	_, err = file.WriteString(line + "\n")
	require.NoError(t, err)
}
