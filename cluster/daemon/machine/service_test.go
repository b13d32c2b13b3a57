package machine

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

// treeOf returns a new directory with empty files.
func treeOf(t *testing.T, files string) string {
	top := t.TempDir()
	for name := range strings.FieldsSeq(files) {
		require.NoError(t, os.MkdirAll(filepath.Dir(top+"/"+name), 0o700))
		require.NoError(t, os.WriteFile(top+"/"+name, nil, 0o600))
	}
	return top
}

func settingsOf(t *testing.T, args ...string) *config.Config {
	cfg, err := config.Load(args, nil, nil)
	require.NoError(t, err)
	return cfg
}

func TestAServiceFollowsDirButNeverLeavesItsDataBehind(t *testing.T) {
	for name, tt := range map[string]struct {
		files, dir           string
		probe                error
		want, warning, fault string
	}{
		"no dir":        {files: "state/super", dir: ".", want: "state"},
		"new server":    {dir: "../other", want: "other"},
		"moved":         {files: "other/super", dir: "../other", want: "other"},
		"copied":        {files: "state/super other/super", dir: "../other", want: "other", warning: "is not used"},
		"log left":      {files: "state/super", dir: "../other", fault: "move the files"},
		"dump left":     {files: "state/dump.rdb", dir: "../other", fault: "move the files"},
		"read-only":     {dir: "/srv/duva", probe: syscall.EROFS, fault: "ReadWritePaths=/srv/duva"},
		"upgraded":      {files: "state/ignore-dir other/super", dir: "../other", want: "state", warning: "is ignored"},
		"upgraded, bad": {files: "state/ignore-dir", dir: "/no", probe: syscall.ENOENT, want: "state", warning: "/no"},
	} {
		t.Run(name, func(t *testing.T) {
			top := treeOf(t, "state/lock other/lock "+tt.files)
			cfg := settingsOf(t, "--state-dir", top+"/state", "--dir", tt.dir)
			err := PlaceService(cfg, func(string) error { return tt.probe })
			if tt.fault != "" {
				assert.ErrorContains(t, err, tt.fault)
				return
			}
			require.NoError(t, err)
			assert.Equal(t, top+"/"+tt.want, cfg.Dir)
			assert.Equal(t, tt.warning == "", cfg.Warnings == nil)
			assert.Contains(t, strings.Join(cfg.Warnings, "\n"), tt.warning)
		})
	}
}

func TestAStartWithoutAnotherDirRemovesThePin(t *testing.T) {
	state := treeOf(t, pinFile)
	require.NoError(t, PlaceService(settingsOf(t, "--state-dir", state, "--check"), nil))
	assert.FileExists(t, state+"/"+pinFile)
	require.NoError(t, PlaceService(settingsOf(t, "--state-dir", state, "--dir", state+"/"), nil))
	assert.NoFileExists(t, state+"/"+pinFile)
}

func TestAServiceNamesTheLineThatItsUnitLacks(t *testing.T) {
	service := settingsOf(t, "--state-dir", "/var/lib/duva")
	for dir, want := range map[string]string{
		"/var/log/redis": ": ReadWritePaths=/var/log/redis",
		"/homes":         ": ReadWritePaths=/homes",
		"/var/run/redis": ": RuntimeDirectory=redis",
		"/home/ann":      ": ProtectHome=tmpfs and BindPaths=/home/ann",
		"/tmp/sockets":   ": BindPaths=/tmp/sockets",
	} {
		assert.ErrorContains(t, AdviseService(service, dir, syscall.ENOENT), want)
	}
	assert.Equal(t, syscall.ENOSPC, AdviseService(service, "/srv", syscall.ENOSPC))
	assert.Equal(t, syscall.EROFS, AdviseService(settingsOf(t), "/srv", syscall.EROFS))
}

func TestPrivateTmpIsFoundInTheMounts(t *testing.T) {
	const mounts = `70 1 254:0 / / ro - ext4 /dev/vda rw
72 71 254:0 /tmp/bound /tmp/bound rw - ext4 /dev/vda rw
71 70 254:0 /tmp/systemd-private-1f-duva.service-Ab/tmp /tmp rw - ext4 /dev/vda rw`
	for dir, want := range map[string]bool{"/tmp": true, "/tmp/a": true, "/tmp/bound": false, "/tmpfs": false} {
		assert.Equal(t, want, inPrivateTmp(mounts, dir), dir)
	}
}
