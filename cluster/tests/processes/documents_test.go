//go:build processes && clients

package processes

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// TestLibrariesForDocumentsRunUnchanged runs the tests in testdata/documents, which use RedisVL, LangGraph, LangChain, redis-om and redis-py:
//
//	go test ./cluster/tests/processes -tags processes,clients -run LibrariesForDocuments -v
func TestLibrariesForDocumentsRunUnchanged(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/documents")))
	// RedisVL has no release for the latest Python, so these tests use the version in .python-version. pyenv looks for
	// that file in the working directory.
	python, err := os.ReadFile("../../../.python-version")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, ".python-version"), python, 0o600))
	for _, line := range []string{
		"python" + strings.TrimSpace(string(python)) + " -m venv venv",
		// langchain-redis declares that it needs Python 3.13 or older, but it is pure Python and passes these tests.
		"venv/bin/pip install --quiet --no-compile --no-deps --ignore-requires-python -r requirements.txt",
	} {
		out, err := commandIn(t.Context(), dir, strings.Fields(line)).CombinedOutput()
		require.NoError(t, err, "%s:\n%s", line, out)
	}
	t.Run("alone", func(t *testing.T) {
		t.Parallel()
		address := startStandalone(t).addresses[0]
		runDocumentTests(t, dir, address, "resp2")
		runDocumentTests(t, dir, address, "default")
	})
	t.Run("replicated", func(t *testing.T) {
		t.Parallel()
		r := startTrio(t)
		leader, followers := r.roles()
		runDocumentTests(t, dir, r.addresses[leader], "resp2")
		runDocumentTests(t, dir, r.addresses[followers[0]], "default")
	})
	t.Run("sharded", func(t *testing.T) {
		t.Parallel()
		runDocumentTests(t, dir, startServers(t, 3).addresses[0], "cluster")
	})
}

// TestNodeLibrariesForSearchRunUnchanged runs LangChain.js and redis-om, standalone and at a follower.
func TestNodeLibrariesForSearchRunUnchanged(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/documents/node")))
	r := startTrio(t)
	_, followers := r.roles()
	for _, line := range []string{
		"npm install --ignore-scripts --legacy-peer-deps --no-audit --no-fund",
		"node search.mjs redis://" + startStandalone(t).addresses[0],
		"node search.mjs redis://" + r.addresses[followers[0]],
	} {
		out, err := commandIn(t.Context(), dir, strings.Fields(line)).CombinedOutput()
		require.NoError(t, err, "%s:\n%s", line, out)
	}
}

// runDocumentTests runs all tests against a server. testdata/documents/server.py describes the kinds of clients.
func runDocumentTests(t *testing.T, dir, address, client string) {
	t.Run(client, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3**proctest.Patience)
		defer cancel()
		cmd := commandIn(ctx, dir, []string{"venv/bin/python", "-W", "ignore", "-m", "unittest"})
		cmd.Env = append(cmd.Env, "DUVA_URL=redis://"+address, "DUVA_CLIENT="+client)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Regexp(t, `(?m)^Ran [1-9]\d* tests`, string(out))
		t.Logf("%s", out)
	})
}
