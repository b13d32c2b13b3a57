//go:build processes

package processes

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// backupAfter returns a directory whose last backup has the effects of some commands.
func backupAfter(t *testing.T, commands ...string) string {
	place := t.TempDir()
	s := startStandalone(t, "--backup-to", place, "--backup-every", "1")
	defer s.kill(0)
	for _, command := range append(commands, "SET k v") {
		s.reply(0, strings.Fields(command)...)
	}
	s.awaitBackup(0, 1)
	return place
}

func TestProcessesKeepRestoredUsersAndSettings(t *testing.T) {
	t.Parallel()
	place := backupAfter(t, "ACL SETUSER app on >p", "CONFIG SET maxmemory-samples 7")
	for _, tt := range []struct {
		name     string
		file     string   // the setting that names an empty file
		commands []string // after the restore
		edits    string   // the settings of one start after that
		want     string   // the users and the setting at the last start
	}{
		{"restart", "aclfile", nil, "", "app default maxmemory-samples 7"},
		{"save", "aclfile", []string{"ACL DELUSER app", "ACL SAVE"}, "", "default maxmemory-samples 7"},
		{"load", "aclfile", []string{"ACL LOAD"}, "", "default maxmemory-samples 7"},
		{"rewrite", "config", []string{"ACL DELUSER app", "CONFIG SET maxmemory-samples 5", "CONFIG REWRITE"}, "",
			"default maxmemory-samples 5"},
		{"edit", "config", nil, "--user app off --maxmemory-samples 9", "default maxmemory-samples 5"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s, file := newServers(t, 1), filepath.Join(t.TempDir(), "file")
			require.NoError(t, os.WriteFile(file, nil, 0o600))
			args := []string{s.bin, file}
			if tt.file == "aclfile" {
				args = []string{s.bin, "--aclfile", file}
			}
			_, port, _ := strings.Cut(s.addresses[0], ":")
			args = append(args, "--port", port, "--dir", s.home(0), "--logfile", "messages")
			restart := func(settings ...string) {
				s.kill(0)
				s.procs[0] = s.spawn(0, slices.Concat(args, settings))
				require.Equal(t, "v", s.reply(0, "GET", "k"))
			}
			restart("--restore-from", place)
			s.reply(0, "SAVE") // otherwise restore-from in a rewritten file fetches the backup again
			for _, command := range tt.commands {
				s.reply(0, strings.Fields(command)...)
			}
			restart(strings.Fields(tt.edits)...)
			restart()
			assert.Equal(t, tt.want, s.reply(0, "ACL", "USERS")+" "+s.reply(0, "CONFIG", "GET", "maxmemory-samples"))
		})
	}
}

func TestProcessesReportARestoreWithoutTheOldPassword(t *testing.T) {
	t.Parallel()
	s, place := newServers(t, 1), t.TempDir()
	s.start(0, "--requirepass", "p", "--backup-to", place, "--backup-every", "1")
	s.await(func() bool {
		manifests, _ := filepath.Glob(filepath.Join(place, "*.json"))
		return len(manifests) > 0
	}, "no backup appears")
	s.kill(0)
	startStandalone(t, "--restore-from", place).awaitFinding(0, "needs no password")
}

// The settings of the new servers are those of the old ones, and --recover does not get them.
func TestProcessesRecoverWhatTheClusterHadInsteadOfItsSettings(t *testing.T) {
	t.Parallel()
	usual := []string{"--user", "contractor on >left ~* +@all", "--user", "app on >leaked ~* +@all",
		"--maxmemory-samples", "6"}
	s := newServers(t, 1)
	s.setUp(func() { s.startTogether(append(usual, "--replicated")...) })
	for _, name := range []string{"kept", "gone"} {
		s.reply(0, "FUNCTION", "LOAD", "#!lua name="+name+"\nredis.register_function('"+name+"', function() end)")
		s.reply(0, "FT.CREATE", name, "SCHEMA", "n", "NUMERIC")
	}
	for _, command := range []string{"ACL DELUSER contractor", "ACL SETUSER app resetpass >rotated", "SET k v",
		"CONFIG SET maxmemory-samples 7", "FUNCTION DELETE gone", "FT.DROPINDEX gone"} {
		s.reply(0, strings.Fields(command)...)
	}
	state := func(s *servers) (all []string) {
		for _, command := range []string{"ACL LIST", "CONFIG GET maxmemory-samples", "FUNCTION LIST", "FT._LIST"} {
			all = append(all, s.reply(0, strings.Fields(command)...))
		}
		return all
	}
	want := state(s)
	s.kill(0)
	s.recoverFrom(0, s.home(0))
	usual = append(usual, "--restore-from", s.recovered())

	next := newServers(t, 1)
	next.setUp(func() { next.startTogether(append(usual, "--replicated")...) })
	assert.Equal(t, want, state(next))

	alone := startStandalone(t, usual...)
	assert.Equal(t, want, state(alone))
	alone.end(0, syscall.SIGTERM)
	alone = startStandalone(t, append(usual, "--dir", alone.home(0), "--restore-from", "")...)
	assert.Equal(t, want[:2], state(alone)[:2], "after a restart")
}
