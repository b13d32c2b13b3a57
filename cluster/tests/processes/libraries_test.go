//go:build processes && clients

package processes

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// scriptedLibraries are programs whose libraries depend on scripts. Each prints "done" if all has worked:
//
//	go test ./cluster/tests/processes -tags processes,clients -run LibrariesWithScripts -v
var scriptedLibraries = []clusterClient{
	{"scripts of Redisson", "Locks.java", []string{"mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -f redisson.xml -DoutputDirectory=lib"},
		[]string{"java", "-cp", "lib/*", "Locks.java"}},
	{"scripts of Redisson", "NativeCache.java", []string{"mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -f redisson.xml -DoutputDirectory=lib"},
		[]string{"java", "-cp", "lib/*", "NativeCache.java"}},
	{"scripts of BullMQ", "restricted.js", []string{"npm install --silent --no-save bullmq@6.9.14 ioredis@6.2.0"}, []string{"node", "restricted.js"}},
	goClient("scripts of Go", "inspector.go.txt", "github.com/hibiken/asynq@v0.26.0"),
}

func TestLibrariesWithScriptsWorkInACluster(t *testing.T) {
	s := newServers(t, 3)
	s.form(3)
	for _, c := range scriptedLibraries {
		if *clientsWanted != "" && !slices.Contains(strings.Split(*clientsWanted, ","), c.name) {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/clients")))
			run := func(words ...string) string {
				cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
				cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOFLAGS=-mod=mod -modcacherw", "GOWORK=off")
				out, err := cmd.CombinedOutput()
				require.NoError(t, err, "%s:\n%s", words, out)
				return string(out)
			}
			for _, line := range c.setup {
				run(strings.Fields(line)...)
			}
			said := run(slices.Concat(c.run, s.addresses)...)
			t.Log(said)
			assert.Contains(t, said, "done\n")
		})
	}
}
