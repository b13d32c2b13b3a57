package daemon

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/porttest"
	"duva/config"
)

// deployed returns the settings in a file of .deploy, as variables of the environment.
func deployed(t *testing.T, file, setting string) (env []string) {
	text, err := os.ReadFile(filepath.Join("../../.deploy", file))
	require.NoError(t, err)
	values := map[string]string{} // the last node's, if they differ
	for _, m := range regexp.MustCompile(setting).FindAllStringSubmatch(string(text), -1) {
		values[m[1]] = regexp.MustCompile(`\$\(\w+\)`).ReplaceAllString(m[2], "name")
	}
	require.NotEmpty(t, values, file)
	for name, value := range values {
		env = append(env, name+"="+value)
	}
	return env
}

func TestDeploymentFilesHaveValidSettings(t *testing.T) {
	noFile := func(string) ([]byte, error) { return nil, nil }
	password := func(string) ([]byte, error) { return []byte("s3cret\n"), nil }
	for file, setting := range map[string]string{
		"Dockerfile":      `\b(DUVA_\w+)="(.*)"`,
		"compose.yaml":    `\b(DUVA_\w+): "?([^"}\s]+)`,
		"kubernetes.yaml": `name: (DUVA_\w+), value: "(.*)"`,
	} {
		env := deployed(t, file, setting)
		cfg, err := config.Load(nil, env, password)
		require.NoError(t, err, "%s: %q", file, env)
		assert.Empty(t, cfg.Warnings, file)
	}
	unit, err := os.ReadFile("../../.deploy/duva.service")
	require.NoError(t, err)
	line := regexp.MustCompile(`(?m)^ExecStart=\S+ (.*)`).FindSubmatch(unit)
	require.NotNil(t, line)
	_, err = config.Load(strings.Fields(string(line[1])), nil, noFile)
	assert.NoError(t, err)
}

func TestAlertsAndDashboardNameMetricsOfTheServer(t *testing.T) {
	simtest.Slow(t)
	port := porttest.Free(t, 1)[0]
	_, log, _ := startProcess(t, "--cluster", "--dir", t.TempDir(), "--http-port", strconv.Itoa(port),
		"--origin", "page:*", "http://"+porttest.Address(port)+"/$1") // without one, there are no metrics of origins
	go func() { _, _ = io.Copy(io.Discard, log) }()
	body := func(reply *http.Response, err error) string {
		require.NoError(t, err)
		defer reply.Body.Close()
		text, err := io.ReadAll(reply.Body)
		require.NoError(t, err)
		return string(text)
	}
	web := "http://default:any@" + porttest.Address(port) // only requests with a user may change something
	answer := ""
	for end := time.Now().Add(time.Minute); !strings.Contains(answer, `"OK"`); { // the shards of a new cluster may have no leaders yet
		require.True(t, time.Now().Before(end), answer)
		commands := strings.NewReader(`{"commands": [["SET", "k", "v"], ["NOSUCHCOMMAND"]]}`)
		answer = body(http.Post(web+"/api/run", "application/json", commands))
	}
	metrics := body(http.Get(web + "/metrics"))
	for _, file := range []string{"alerts.yaml", "dashboard.json"} {
		text, err := os.ReadFile(filepath.Join("../../.deploy", file))
		require.NoError(t, err)
		names := regexp.MustCompile(`\b(redis|duva)_\w+`).FindAllString(string(text), -1)
		assert.NotEmpty(t, names, file)
		for _, name := range names {
			family := regexp.MustCompile(`_(bucket|sum|count)$`).ReplaceAllString(name, "")
			assert.Contains(t, metrics, "\n# TYPE "+family+" ", file)
		}
	}
}
