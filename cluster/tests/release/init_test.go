//go:build processes

package release

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/cluster/tests/releasetest"
	"duva/resp/proctest"
)

// The folders are not in testdata, because their certificates expire and their settings name ports.
func TestProcessesUpgradeAndGrowInTheFoldersOfInit(t *testing.T) {
	for _, r := range upgraded() {
		t.Run(r.version, func(t *testing.T) {
			old, present := releasetest.Program(t, r.commit), porttest.Program(t)
			d, all := deployment{t, filepath.Join(t.TempDir(), "prod")}, newServers(t, t.TempDir(), 4)
			d.init(old, all[:3], "--replicated", "--maxmemory-policy", "allkeys-lhd", "--shutdown-delay", "100ms",
				"--http-port", "0")
			before := checksums(t, d.dir)
			delete(before, filepath.Join(d.dir, "init.conf")) // it gets the new node
			d.start(old, all[:3]...)
			d.await(all[0], "SET k kept", "OK")
			for _, s := range all[:3] {
				s.stop(syscall.SIGTERM)
				d.start(present, s)
			}
			d.init(present, all)
			require.Subset(t, checksums(t, d.dir), before)
			d.start(present, all[3])
			for _, s := range all {
				d.await(s, "INFO cluster", "cluster_known_nodes:4")
				d.await(s, "GET k", "kept")
				d.await(s, "CONFIG GET maxmemory-policy", "allkeys-lhd")
			}
		})
	}
}

// deployment is a directory of --init.
type deployment struct {
	t   *testing.T
	dir string
}

func (d deployment) init(program string, all []*server, settings ...string) {
	args := append([]string{"--init", d.dir, "--join", addresses(all)}, settings...)
	out, err := exec.Command(program, args...).CombinedOutput()
	require.NoError(d.t, err, "%s", out)
}

// start starts servers in their folders, and waits until they serve keys and the cluster has all its copies.
func (d deployment) start(program string, all ...*server) {
	for _, s := range all {
		settings := filepath.Join(d.dir, "127.0.0.1-"+strconv.Itoa(s.port), "duva.conf")
		s.process = proctest.Start(d.t, exec.Command(program, settings))
	}
	for _, s := range all {
		d.await(s, "SET up yes", "OK")
		d.await(s, "INFO cluster", "cluster_moves:0")
	}
}

// await sends a command with the files of the folder client, until the reply contains a text.
func (d deployment) await(s *server, command, want string) {
	read := func(name string) []byte {
		content, err := os.ReadFile(filepath.Join(d.dir, "client", name))
		require.NoError(d.t, err)
		return content
	}
	roots := x509.NewCertPool()
	require.True(d.t, roots.AppendCertsFromPEM(read("ca.pem")))
	s.await(func() error {
		conn, err := tls.Dial("tcp", s.address(), &tls.Config{RootCAs: roots})
		if err != nil {
			return err
		}
		c := proctest.NewClient(conn)
		defer c.Close()
		if _, err := c.Do("AUTH", strings.TrimSpace(string(read("password")))); err != nil {
			return err
		}
		v, err := c.Do(arguments(command)...)
		if err == nil && !strings.Contains(text(v), want) {
			return fmt.Errorf("%s returns %s, want %s", command, text(v), want)
		}
		return err
	})
}
