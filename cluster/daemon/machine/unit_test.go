//go:build linux

package machine_test

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSystemdRestartsAServerThatHasCrashed(t *testing.T) {
	if os.Getenv("DUVA_TEST_CRASH") != "" {
		require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}))
		go panic("the test asks for a crash")
		select {}
	}
	unit, err := os.ReadFile("../../../.deploy/duva.service")
	require.NoError(t, err)
	values := func(name string) (all []string) {
		for _, m := range regexp.MustCompile(`(?m)^`+name+`=(.*)`).FindAllSubmatch(unit, -1) {
			all = append(all, strings.Fields(string(m[1]))...)
		}
		return all
	}
	program := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	program.Env = append(values("Environment"), "DUVA_TEST_CRASH=1")
	out, _ := program.CombinedOutput()
	require.Contains(t, string(out), "the test asks for a crash")
	assert.NotContains(t, values("RestartPreventExitStatus"), strconv.Itoa(program.ProcessState.ExitCode()))
}
