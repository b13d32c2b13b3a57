package release

import (
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/porttest"
)

const namesFile = top + "/testdata/names.txt"

func TestCommandsSettingsFieldsAndMetricsOfTheReleaseRemain(t *testing.T) {
	simtest.Slow(t)
	text, err := os.ReadFile(namesFile)
	require.NoError(t, err)
	released := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
	present := namesOf(t, porttest.Program(t))
	if *record {
		released = slices.Compact(slices.Sorted(slices.Values(append(released, present...))))
		require.NoError(t, os.WriteFile(namesFile, []byte(strings.Join(released, "\n")+"\n"), 0o644))
	}
	require.Greater(t, len(released), 500, "%s is incomplete", namesFile)
	for _, name := range released {
		if !slices.Contains(present, name) {
			t.Errorf("gone since the release; keep it, and add a new name beside it: %s", name)
		}
	}
}

var (
	infoField  = regexp.MustCompile(`(?m)^(\w+):`)
	metricName = regexp.MustCompile(`(?m)^# TYPE (.+)`)

	// incidental matches the fields that exist only after some command or error.
	incidental = regexp.MustCompile(`^(cmdstat|errorstat|latency_percentiles_usec)_`)
)

// namesOf returns the names that a program shows on any node, each after its kind.
func namesOf(t *testing.T, program string) (names []string) {
	for _, m := range []mode{withLog, replicated} {
		all := newServers(t, t.TempDir(), m.servers)
		require.NoError(t, os.WriteFile(all[0].dir+"/users.acl", nil, 0o600))
		m.start(all, program)
		for _, s := range all {
			names = append(names, s.names(m)...)
		}
		for _, s := range all {
			s.stop(syscall.SIGKILL)
		}
	}
	return names
}

func (s *server) names(m mode) (names []string) {
	c := s.client()
	defer c.Close()
	commands, err := c.Do("COMMAND", "LIST")
	require.NoError(s.t, err)
	for _, command := range commands.List {
		names = append(names, "command "+string(command.Text))
	}
	settings, err := c.Do("CONFIG", "GET", "*")
	require.NoError(s.t, err)
	for pair := range slices.Chunk(settings.List, 2) {
		names = append(names, "setting "+string(pair[0].Text))
	}
	info, err := c.Do("INFO", "everything")
	require.NoError(s.t, err)
	for _, field := range infoField.FindAllSubmatch(info.Text, -1) {
		if !incidental.Match(field[1]) {
			names = append(names, m.name+" field "+string(field[1]))
		}
	}
	for _, metric := range metricName.FindAllSubmatch(s.request(http.MethodGet, "/metrics", nil), -1) {
		names = append(names, m.name+" metric "+string(metric[1]))
	}
	return names
}
