//go:build processes && linux

package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// preview returns the resources and the notes of an installation, without a cluster.
func preview(t *testing.T, values string) string {
	return must(t, "helm", "install", "--dry-run=client", "duva", ".deploy/chart",
		"--set", "image.repository=d,"+values)
}

func TestValuesReachThePodsAndTheNotes(t *testing.T) {
	const claim = "backup.existingClaim=c,"
	const restore = claim + "mode=standalone,backup.restoreFrom=/backup"
	for _, tt := range []struct{ text, with, without string }{
		{`serviceAccountName: "backups"`, "serviceAccountName=backups", ""},
		{`subPath: "a/b"`, claim + "backup.to=/backup//a/b/", claim + "backup.restoreFrom=/backup/a/b"},
		{"subPath", claim + "backup.to=/backup/a", claim + "backup.to=/backup/"},
		{`"1d12h"`, claim + "backup.to=/backup,backup.every=1d12h", ""},
		{"deleted keys return", restore + ",storage=memory", restore},
		{"set auth.existingSecret", "auth.password=p", "auth.existingSecret=a"},
		{"basicAuth:", "serviceMonitor.enabled=true,serviceMonitor.basicAuthSecret=s", "serviceMonitor.enabled=true"},
		{"set tls.existingSecret", "tls.enabled=true", ""},
	} {
		assert.Contains(t, preview(t, tt.with), tt.text)
		assert.NotContains(t, preview(t, tt.without), tt.text)
	}
}

func TestOpenShiftChoosesTheUser(t *testing.T) {
	const command = "template duva .deploy/chart -a security.openshift.io/v1 --set image.repository=d"
	out := must(t, "helm", strings.Fields(command)...)
	assert.NotContains(t, out, ":65534")
	assert.Contains(t, out, `"runAsNonRoot":true`)
	assert.Contains(t, must(t, "helm", strings.Fields(command+",podSecurityContext.runAsUser=7")...), `"runAsUser":7`)
	assert.Contains(t, preview(t, ""), `"runAsUser":65534`)
}

func TestTheUnitAllowsTheBackupsOfTheManual(t *testing.T) {
	example := regexp.MustCompile(`--backup-to (/\S+)/prod`).FindStringSubmatch(must(t, "cat", ".docs/backup.md"))
	require.NotNil(t, example)
	assert.Contains(t, must(t, "cat", ".deploy/duva.service"), "\nReadWritePaths=-"+example[1]+"\n")
}
