//go:build processes && clients

package processes

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// Each restart moves slots, and with them any shard channels on which Redisson would announce changes to its maps.
func TestLibrariesWithScriptsKeepLocalCachesFreshAfterRestarts(t *testing.T) {
	if *clientsWanted != "" && !slices.Contains(strings.Split(*clientsWanted, ","), "scripts of Redisson") {
		t.Skip("-clients leaves out Redisson")
	}
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/clients")))
	install := exec.CommandContext(t.Context(), "sh", "-c", copyJars+" -f redisson.xml -DoutputDirectory=lib")
	install.Dir = dir
	out, err := install.CombinedOutput()
	require.NoError(t, err, "%s", out)

	s := newServers(t, 3)
	s.form(3)
	program := exec.CommandContext(t.Context(), "java", append([]string{"-cp", "lib/*", "NearCache.java"},
		s.addresses...)...)
	program.Dir, program.Stderr = dir, t.Output()
	input, err := program.StdinPipe()
	require.NoError(t, err)
	output, err := program.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, program.Start())
	t.Cleanup(func() { _ = program.Wait() }) // the end of the test's context kills the program
	lines := bufio.NewScanner(output)
	awaitFresh := func() {
		lines.Scan()
		require.Equal(t, "fresh", lines.Text())
	}
	// As with Redis, a client misses the messages that are published while it reconnects.
	change := func(running []string) {
		proctest.Await(t, func() error { return bothSubscribed(running) })
		_, err := fmt.Fprintln(input)
		require.NoError(t, err)
		awaitFresh()
	}
	awaitFresh()
	for i := range s.addresses {
		s.end(i, syscall.SIGTERM)
		change(slices.Delete(slices.Clone(s.addresses), i, i+1))
		s.start(i)
		s.awaitReady(i)
		s.awaitShares(len(s.addresses))
	}
	change(s.addresses)
}

// bothSubscribed returns an error unless both clients of NearCache.java subscribe to the plain channel of every map.
func bothSubscribed(addresses []string) error {
	for i := range 24 {
		channel, subscribers := fmt.Sprintf("{prices%d}:topic", i), int64(0)
		for _, address := range addresses {
			reply, err := proctest.Ask(address, "PUBSUB", "NUMSUB", channel)
			if err != nil {
				return err
			}
			subscribers += reply.List[1].Int
		}
		if subscribers < 2 {
			return fmt.Errorf("%s has %d subscribers", channel, subscribers)
		}
	}
	return nil
}
