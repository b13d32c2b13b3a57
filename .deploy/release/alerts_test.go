//go:build processes && linux

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAlertsFireForOutagesOnly(t *testing.T) {
	must(t, "promtool", "test", "rules", ".deploy/release/testdata/alerts_test.yaml")
}

func TestTheChartHasTheAlertsOfItsRelease(t *testing.T) {
	assert.Equal(t, must(t, "cat", ".deploy/alerts.yaml"), must(t, "cat", chartDir+"/alerts.yaml"),
		"a chart cannot read files outside its directory: copy .deploy/alerts.yaml into it")
	assert.NotContains(t, preview(t, "serviceMonitor.enabled=true"), "PrometheusRule")
	const command = "template a .deploy/chart -n shop -s templates/prometheusrule.yaml " +
		"--set image.repository=d,prometheusRule.enabled=true"
	out, err := try("helm", strings.Fields(command)...)
	assert.Error(t, err)
	assert.Contains(t, out, "set serviceMonitor.enabled")

	_, rules, _ := strings.Cut(must(t, "helm", strings.Fields(command+",serviceMonitor.enabled=true")...), "\nspec:")
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "rules.yaml"), []byte(rules), 0o600))
	must(t, "cp", ".deploy/release/testdata/chart_alerts_test.yaml", dir)
	must(t, "promtool", "test", "rules", filepath.Join(dir, "chart_alerts_test.yaml"))
}
