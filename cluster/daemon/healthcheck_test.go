package daemon

import (
	"io/fs"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/config"
)

// containerFiles returns the files of a container whose first process has a command line.
func containerFiles(line string) config.Files {
	texts := map[string]string{initCmdline: strings.ReplaceAll(line+" ", " ", "\x00"), "duva.conf": "port 7000\n"}
	return config.Files{Read: func(name string) ([]byte, error) {
		if text, ok := texts[name]; ok {
			return []byte(text), nil
		}
		return nil, fs.ErrNotExist
	}}
}

func TestTheHealthCheckOfAnImageGetsTheArgumentsOfTheServer(t *testing.T) {
	check, image := []string{"--healthcheck"}, []string{"DUVA_CONTAINER=plain"}
	for line, want := range map[string]string{
		"/duva duva.conf":                      "duva.conf --healthcheck",
		"/sbin/docker-init -- /duva duva.conf": "duva.conf --healthcheck",
		"/duva redis-server --port 7000":       "--port 7000 --healthcheck",
		"/duva":                                "--healthcheck",
		"/sbin/init duva.conf":                 "--healthcheck",
		"/duva deleted.conf":                   "--healthcheck",
		"/duva duva.conf --do FLUSHALL":        "--healthcheck",
		"/duva --scale-to a:1,b:1,c:1":         "--healthcheck",
		"/duva --init prod":                    "--healthcheck",
		"/duva --recover all.rdb --from data":  "--healthcheck",
	} {
		assert.Equal(t, strings.Fields(want), withContainerSettings(check, image, containerFiles(line)), line)
	}

	files := containerFiles("/duva duva.conf")
	assert.Equal(t, check, withContainerSettings(check, nil, files), "outside of the images")
	explicit := []string{"--port", "7001", "--healthcheck"}
	assert.Equal(t, explicit, withContainerSettings(explicit, image, files))
}
