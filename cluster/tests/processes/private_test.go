//go:build processes

package processes

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

const privatePassword = "a-password-to-keep"

// withoutUmask returns a path of the program under which it runs with the umask 0.
func withoutUmask(t *testing.T, program string) string {
	script := filepath.Join(t.TempDir(), "duva")
	require.NoError(t, os.WriteFile(script, []byte("#!/bin/sh\numask 0\nexec '"+program+"' \"$@\"\n"), 0o700))
	return script
}

func writeWithMode(t *testing.T, path, text string, mode fs.FileMode) string {
	require.NoError(t, os.WriteFile(path, []byte(text), mode))
	require.NoError(t, os.Chmod(path, mode))
	return path
}

// startFromFile starts a standalone server with a settings file.
func (s *servers) startFromFile(file string, settings ...string) {
	_, port, _ := strings.Cut(s.addresses[0], ":")
	_, web, _ := strings.Cut(s.web[0], ":")
	s.procs[0] = s.spawn(0, append([]string{s.bin, file, "--port", port, "--http-port", web, "--dir", s.home(0),
		"--logfile", "messages", "--appendonly", "yes"}, settings...))
	s.awaitReady(0)
}

// checkModes walks a directory. The files with these names must be private, and all others closed to other users. Of
// those, only the log and the manifests of backups may have the password or its hash.
func checkModes(t *testing.T, top string, private ...string) {
	t.Helper()
	secret := regexp.MustCompile(fmt.Sprintf("%s|%x", privatePassword, sha256.Sum256([]byte(privatePassword))))
	exempt := regexp.MustCompile(`^(n\d/(log|snap/0)/|backups/.*\.json)`)
	var found []string
	require.NoError(t, filepath.WalkDir(top, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		require.NoError(t, err)
		content, err := os.ReadFile(path)
		name := strings.TrimPrefix(path, top+"/")
		if strings.HasPrefix(name, "n") {
			assert.Zero(t, info.Mode()&0o007, name)
		}
		if info.Mode() == 0o600 {
			found = append(found, name)
		} else if secret.Match(content) {
			assert.Regexp(t, exempt, name, "the file has a secret, and the mode %v", info.Mode())
		}
		return err
	}))
	assert.ElementsMatch(t, private, found)
}

func TestProcessesKeepFilesWithSecretsPrivate(t *testing.T) {
	program := withoutUmask(t, porttest.Program(t)) // not in parallel: a fork would inherit the open script
	t.Parallel()
	s := newServers(t, 1)
	s.bin = program
	backups := filepath.Join(s.dir, "backups")
	require.NoError(t, os.Mkdir(backups, 0o700))
	settings := []string{"--replicated", "--backup-to", backups, "--backup-every", "1", "--pidfile", "pid",
		"--aclfile", writeWithMode(t, filepath.Join(s.dir, "acl"), "", 0o644)}
	s.setUp(func() { s.startTogether(settings...) })
	for _, command := range []string{"ACL SETUSER admin on ~* +@all >" + privatePassword, "ACL SAVE", "SET k v", "SAVE",
		"CONFIG SET maxmemory-samples 7", "FT.CREATE docs SCHEMA n NUMERIC"} {
		s.order(s.addresses[0], strings.Fields(command)...)
	}
	s.rewrite()
	s.awaitBackup(0, 1)
	s.order(s.addresses[0], "ACL", "SETUSER", "default", "resetpass", ">"+privatePassword)
	has := func(name string) func() bool {
		return func() bool { _, err := os.Stat(filepath.Join(s.home(0), name)); return err == nil }
	}
	s.await(has("door"), "the cluster gets no key")
	s.end(0, syscall.SIGTERM)
	s.recoverFrom(0, s.home(0))
	private := []string{"acl", "n0/users", "n0/door", "all.rdb", "all.json"}
	checkModes(t, s.dir, private...)

	for _, name := range private[1:] { // as release 0.5.0 has left them
		require.NoError(t, os.Chmod(filepath.Join(s.dir, name), 0o644))
	}
	s.startTogether(settings...)
	s.end(0, syscall.SIGTERM)
	s.recoverFrom(0, s.home(0))
	checkModes(t, s.dir, private...)

	next := newServers(t, 1)
	file := writeWithMode(t, filepath.Join(next.dir, "conf"), "", 0o644)
	next.bin = program
	next.startFromFile(file, "--restore-from", s.recovered())
	next.end(0, syscall.SIGTERM)
	checkModes(t, next.dir, "n0/dump.rdb.users")

	next.startFromFile(file)
	c := proctest.Connect(t, "tcp", next.addresses[0])
	for _, command := range []string{"AUTH " + privatePassword, "CONFIG REWRITE"} {
		v, err := c.Do(strings.Fields(command)...)
		require.NoError(t, err)
		require.Equal(t, "OK", string(v.Text))
	}
	next.end(0, syscall.SIGTERM)
	checkModes(t, next.dir, "conf")
}

func TestProcessesLeaveASettingsFileWithoutSecretsReadable(t *testing.T) {
	t.Parallel()
	file := writeWithMode(t, filepath.Join(t.TempDir(), "conf"), "# requirepass foobared\n", 0o644)
	s := newServers(t, 1)
	s.setUp(func() { s.startFromFile(file) })
	s.order(s.addresses[0], "CONFIG", "REWRITE")
	checkModes(t, filepath.Dir(file))
}

// An operator recovers as root, and the new servers run as the user of the old ones.
func TestProcessesGiveTheRecoveredFilesToTheOwnerOfTheDirectory(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	s := startStandalone(t, "--appendonly", "yes")
	s.order(s.addresses[0], "SET", "k", "v")
	s.kill(0)
	require.NoError(t, exec.Command("chown", "-R", "4321", s.home(0)).Run())
	s.recoverFrom(0, s.home(0))
	for _, name := range []string{"all.rdb", "all.json"} {
		info, err := os.Stat(filepath.Join(s.dir, name))
		require.NoError(t, err)
		assert.EqualValues(t, 4321, info.Sys().(*syscall.Stat_t).Uid, name)
	}
}
