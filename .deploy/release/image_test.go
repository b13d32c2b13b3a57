//go:build processes && linux

package main

import (
	"debug/elf"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// container is an unpacked image, with the part of its runtime configuration that describes the process.
type container struct {
	root      string
	Args, Env []string
	Cwd       string
	User      struct{ UID, GID uint32 }
}

// unpack unpacks the plain image.
func unpack(t *testing.T, arch string) container {
	return unpackFrom(t, "oci-archive:"+released(t, "*-image.tar"), arch)
}

// unpackFrom selects an architecture with skopeo, and unpacks it with umoci. Both verify the digests.
func unpackFrom(t *testing.T, source, arch string) container {
	dir := t.TempDir()
	image := dir + "/layout:one"
	must(t, "skopeo", "--override-arch", arch, "copy", source, "oci:"+image)
	must(t, "umoci", "unpack", "--image", image, dir+"/bundle")
	text, err := os.ReadFile(dir + "/bundle/config.json")
	require.NoError(t, err)
	config := struct{ Process container }{container{root: dir + "/bundle/rootfs"}}
	require.NoError(t, json.Unmarshal(text, &config))
	return config.Process
}

// command returns the entry point of the container with further arguments. It sees only the container's files.
func (c container) command(args ...string) *exec.Cmd {
	user := &syscall.Credential{Uid: c.User.UID, Gid: c.User.GID}
	return &exec.Cmd{Path: c.Args[0], Args: slices.Concat(c.Args, args), Env: c.Env, Dir: c.Cwd,
		SysProcAttr: &syscall.SysProcAttr{Chroot: c.root, Credential: user, Pdeathsig: syscall.SIGKILL}}
}

func TestTheImageServesWithoutRoot(t *testing.T) {
	c := unpack(t, runtime.GOARCH)
	assert.NotZero(t, c.User.UID)
	_, err := readCAs(c.root + "/etc/ssl/certs/ca-certificates.crt")
	assert.NoError(t, err)
	background(t, c.command())
	eventually(t, "the health check passes", func() bool { return c.command("--healthcheck").Run() == nil })
	out, err := c.command("--do", "SAVE").CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.FileExists(t, c.root+"/data/dump.rdb")
}

func TestTheImageForComposeTakesThePlaceOfRedis(t *testing.T) {
	c := unpackFrom(t, "oci-archive:"+released(t, "*-compose.tar"), runtime.GOARCH)
	require.NoError(t, os.Chown(c.root+"/data", 0, 0))
	aof := "*3\r\n$3\r\nSET\r\n$1\r\nn\r\n$1\r\n7\r\n"
	require.NoError(t, os.WriteFile(c.root+"/data/appendonly.aof", []byte(aof), 0o600))

	unprivileged := c
	unprivileged.User.UID = nobody
	out, err := unprivileged.command("/usr/local/bin/valkey-server").CombinedOutput()
	assert.Error(t, err)
	assert.Contains(t, string(out), "user 65534 cannot write to /data")
	out, err = c.command("/etc/redis-server").CombinedOutput()
	assert.Error(t, err)
	assert.Contains(t, string(out), "does not exist")

	server := c.command("redis-server", "--appendonly", "yes", "--logfile", "messages")
	background(t, server)
	client := c
	client.Args = []string{"/usr/local/bin/redis-cli"}
	eventually(t, "the health check passes", func() bool { return client.command("-e", "ping").Run() == nil })
	out, err = client.command("--raw", "incr", "n").CombinedOutput()
	require.NoError(t, err)
	assert.Equal(t, "8\n", string(out))
	status := must(t, "cat", fmt.Sprintf("/proc/%d/status", server.Process.Pid))
	assert.Regexp(t, `(?s)Uid:(\t65534){4}\nGid:(\t65534){4}\n.*CapPrm:\t0+\n`, status)

	const outside = "192.0.2.1" // in the namespace of the tests
	must(t, "ip", "address", "replace", outside, "dev", "lo")
	conn, err := net.Dial("tcp", outside+":6379")
	require.NoError(t, err)
	defer conn.Close()
	refusal, _ := io.ReadAll(conn)
	assert.Regexp(t, "^-DENIED .* DUVA_PROTECTED_MODE=no", string(refusal))
	eventually(t, "the log names the variable", func() bool {
		_, err := try("grep", "DUVA_PROTECTED_MODE=no", c.root+"/data/messages")
		return err == nil
	})
}

func TestTheArchivesAlsoHaveTheFormatOfDocker(t *testing.T) {
	for _, v := range variants {
		config := must(t, "skopeo", "inspect", "--config", "docker-archive:"+released(t, "*"+v.archive)+":@0")
		assert.Contains(t, config, "DUVA_CONTAINER")
	}
}

func TestTheImageHasEachArchitectureOfTheRelease(t *testing.T) {
	for arch, machine := range map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64} {
		built, _ := filepath.Glob(filepath.Join(os.Getenv(releaseVariable), "*_"+arch+".deb"))
		if len(built) == 0 && arch != runtime.GOARCH {
			continue
		}
		program, err := elf.Open(unpack(t, arch).root + "/duva")
		require.NoError(t, err)
		assert.Equal(t, machine, program.Machine)
		program.Close()
	}
}

func TestPackagesHaveTheManual(t *testing.T) {
	tarball := released(t, "*-linux-"+runtime.GOARCH+".tar.gz")
	const page = "docs/reference/settings.md"
	assert.Contains(t, must(t, "tar", "-tf", tarball), "/"+page)
	assert.Contains(t, must(t, "tar", "-xOf", tarball, "--wildcards", "*/README.md"), "]("+page+")")
	assert.Contains(t, must(t, "dpkg-deb", "--contents", released(t, "*_"+runtime.GOARCH+".deb")), "/doc/duva/"+page)
	assert.Contains(t, must(t, "tar", "-tf", tarball), "/deploy/alerts.yaml")
}
