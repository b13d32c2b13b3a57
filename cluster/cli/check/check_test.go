package check

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/certtest"
	"duva/cluster/tests/porttest"
	"duva/config"
)

func TestCheckFindsAllFaultsAtOnce(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	signer, pem := certtest.NewSigner("authority"), filepath.Join(t.TempDir(), "all.pem")
	cert, key := signer.Issue("server")
	require.NoError(t, os.WriteFile(pem, slices.Concat(cert, key, signer.PEM()), 0o600))
	files := []string{"--tls-cert-file", pem, "--tls-key-file", pem, "--tls-ca-cert-file", pem}
	empty := filepath.Join(dir, "empty")
	require.NoError(t, os.WriteFile(empty, nil, 0o600))
	port := strconv.Itoa(porttest.Free(t, 1)[0])
	good := append(files, "--port", "0", "--tls-port", port, "--maxmemory", "700mb", "--threads", "2")
	check := func(settings ...string) (warnings []string, faults string) {
		cfg, err := config.Load(append(good, settings...), nil, nil)
		require.NoError(t, err)
		if err := errors.Join(Run(cfg, 1<<30)...); err != nil {
			faults = err.Error()
		}
		return cfg.Warnings, faults
	}
	warnings, faults := check()
	assert.Empty(t, faults)
	assert.Empty(t, warnings)
	left, err := os.ReadDir(".")
	require.NoError(t, err)
	assert.Len(t, left, 1, "Check must leave no files")

	_, faults = check("--tls-key-file", empty, "--cluster-secret-file", empty, "--logfile", "none/log", "--bind", "192.0.2.1", "--maxmemory", "1000mb")
	for _, want := range []string{"tls-cert-file: ", "cluster-secret-file: ", "logfile: ", "bind: ", "maxmemory: the server needs up to 1275 MB, but the container or machine has only 1024 MB"} {
		assert.Contains(t, faults, want)
	}
	warnings, faults = check("--maxmemory", "880mb")
	assert.Empty(t, faults)
	require.Len(t, warnings, 1)
	assert.Contains(t, warnings[0], "needs up to 1125 MB")
	warnings, faults = check("--maxmemory", "0", "--join", "name.invalid:1", "--port", "0")
	assert.Empty(t, faults)
	assert.Len(t, warnings, 2)
}
