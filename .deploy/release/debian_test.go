//go:build linux && !processes

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// scratchSystem is a root directory with its own dpkg database. dpkg runs the maintainer scripts in a chroot there, so
// the tests leave the machine's packages, users and services alone.
type scratchSystem struct {
	t    *testing.T
	root string
}

// scriptPrograms are the programs that the maintainer scripts run on a system without systemd.
var scriptPrograms = []string{
	"sh", "getent", "groupadd", "useradd", "chown", "chmod", "install", "mv", "rmdir", "sha256sum", "dpkg",
}

func newScratchSystem(t *testing.T) *scratchSystem {
	if _, err := exec.LookPath("dpkg"); err != nil || os.Geteuid() != 0 {
		proctest.Missing(t, "dpkg and root", "run it as root on Debian")
	}
	s := &scratchSystem{t: t, root: t.TempDir()}
	copyTo := func(name, source string) {
		data, err := os.ReadFile(source)
		require.NoError(t, err)
		s.write(name, string(data))
		require.NoError(t, os.Chmod(s.root+name, 0o755))
	}
	copied := map[string]bool{}
	for _, name := range scriptPrograms {
		program, err := exec.LookPath(name)
		require.NoError(t, err)
		copyTo("/bin/"+name, program)
		for _, library := range regexp.MustCompile(`/\S+`).FindAllString(outputOf(t, "ldd", program), -1) {
			if !copied[library] {
				copied[library] = true
				copyTo(library, library)
			}
		}
	}
	s.write("/dev/null", "")
	s.write("/etc/passwd", "root:x:0:0::/root:/bin/sh\n")
	s.write("/etc/group", "root:x:0:\n")
	s.write("/var/lib/dpkg/status", "Package: passwd\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n"+
		"Maintainer: nobody\nDescription: the only dependency\n")
	s.write("/var/lib/dpkg/info/passwd.list", "")
	return s
}

// outputOf runs a program that must succeed, and returns its output.
func outputOf(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.Command(program, args...).CombinedOutput()
	require.NoError(t, err, "%s %q: %s", program, args, out)
	return string(out)
}

func (s *scratchSystem) write(name, text string) {
	require.NoError(s.t, os.MkdirAll(filepath.Dir(s.root+name), 0o755))
	require.NoError(s.t, os.WriteFile(s.root+name, []byte(text), 0o644))
}

func (s *scratchSystem) configuration() string {
	text, err := os.ReadFile(s.root + settingsFile)
	require.NoError(s.t, err)
	return string(text)
}

// dpkg runs dpkg without a terminal, so a prompt fails the test. The --refuse options cancel any default answer in the
// machine's dpkg.cfg.
func (s *scratchSystem) dpkg(args ...string) {
	s.t.Helper()
	options := []string{"--root", s.root, "--log", s.root + "/dpkg.log", "--refuse-confold,confnew,confdef"}
	outputOf(s.t, "dpkg", append(options, args...)...)
}

// currentPackage builds the package of this checkout around a placeholder for the program.
func currentPackage(t *testing.T) (deb, example string) {
	t.Chdir("../..")
	r := &release{version: "1.1.0", texts: map[string][]byte{}}
	for _, name := range []string{".deploy/duva.conf", ".deploy/duva.service"} {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		r.texts[name] = text
	}
	data, err := r.debian([]byte("program"), "all")
	require.NoError(t, err)
	deb = filepath.Join(t.TempDir(), "current.deb")
	require.NoError(t, os.WriteFile(deb, data, 0o644))
	return deb, string(r.texts[".deploy/duva.conf"])
}

// earlierPackage builds a package that has only the conffile of 1.0.0.
func earlierPackage(t *testing.T) string {
	tree := &scratchSystem{t: t, root: t.TempDir()}
	tree.write("/DEBIAN/control",
		"Package: duva\nVersion: 1.0.0\nArchitecture: all\nMaintainer: nobody\nDescription: an earlier release\n")
	tree.write("/DEBIAN/conffiles", settingsFile+"\n")
	tree.write(settingsFile, string(packagedSettings))
	deb := filepath.Join(t.TempDir(), "earlier.deb")
	outputOf(t, "dpkg-deb", "--build", tree.root, deb)
	return deb
}

func TestANewInstallationGetsTheCurrentExample(t *testing.T) {
	s := newScratchSystem(t)
	current, example := currentPackage(t)
	s.dpkg("--install", current)
	require.Equal(t, example, s.configuration())
	assert.Equal(t, []string{"duva.conf"}, strings.Fields(outputOf(t, "ls", "-A", s.root+"/etc/duva")))
	passwd := outputOf(t, "grep", "^duva:", s.root+"/etc/passwd")
	owner := strings.Join(strings.Split(passwd, ":")[2:4], ":")
	assert.Equal(t, owner+" 640\n", outputOf(t, "stat", "--format", "%u:%g %a", s.root+settingsFile))

	s.dpkg("--install", earlierPackage(t))
	assert.Equal(t, example, s.configuration(), "after a downgrade")
	s.dpkg("--install", current)
	s.write("/var/lib/duva/dump.rdb", "keys")
	s.dpkg("--purge", "duva")
	assert.NoDirExists(t, s.root+"/etc/duva")
	assert.FileExists(t, s.root+"/var/lib/duva/dump.rdb")
	s.dpkg("--install", current)
	assert.Equal(t, example, s.configuration(), "after a purge")
}

func TestAnExistingInstallationKeepsItsConfiguration(t *testing.T) {
	for name, edit := range map[string]string{"unedited": "", "edited": "requirepass secret\n"} {
		t.Run(name, func(t *testing.T) {
			s := newScratchSystem(t)
			current, _ := currentPackage(t)
			earlier, want := earlierPackage(t), string(packagedSettings)+edit
			s.dpkg("--install", earlier)
			s.write(settingsFile, want)
			for _, step := range [][]string{
				{"--install", current}, {"--install", current}, {"--install", earlier}, {"--install", current},
				{"--remove", "duva"}, {"--install", current},
			} {
				s.dpkg(step...)
				require.Equal(t, want, s.configuration(), step)
			}
			s.dpkg("--purge", "duva")
			assert.NoDirExists(t, s.root+"/etc/duva")
		})
	}
}

func TestANewInstallationKeepsAFileThatWasPreparedForIt(t *testing.T) {
	s := newScratchSystem(t)
	current, _ := currentPackage(t)
	s.write(settingsFile, "requirepass secret\n")
	s.dpkg("--force-confold", "--install", current)
	assert.Equal(t, "requirepass secret\n", s.configuration())
}

// A minimal Debian has no kill program. A dependency on procps would make dpkg --install fail there.
func TestReloadNeedsOnlyAShell(t *testing.T) {
	s := newScratchSystem(t)
	current, _ := currentPackage(t)
	s.dpkg("--install", current)
	reload := outputOf(t, "sed", "-n", "s/^ExecReload=//p", s.root+"/usr/lib/systemd/system/duva.service")
	// This shell plays both the server and systemd.
	script := "trap 'echo reloaded' HUP; export MAINPID=$$\n" + reload + "exit"
	assert.Equal(t, "reloaded\n", outputOf(t, "chroot", s.root, "/bin/sh", "-c", script))
}
