//go:build processes && linux

package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestEveryResourceNamesItsNamespace(t *testing.T) {
	out := must(t, "helm", "template", "duva", ".deploy/chart", "-n", "007", "--set", "image.repository=d,"+
		"tls.enabled=true,external.domain=cache.test,serviceMonitor.enabled=true,prometheusRule.enabled=true")
	for resource := range strings.SplitSeq(out, "\n---\n") {
		assert.Contains(t, resource, "\n  namespace: \"007\"\n")
	}
}

func TestTheUnitNeverReachesTheStartLimit(t *testing.T) {
	assert.Regexp(t, `(?m)^RestartSec=[3-9]s$`, must(t, "cat", ".deploy/duva.service"), "five starts in ten seconds")
}

// orphanPods does what "kubectl delete statefulset duva --cascade=orphan" does. The control plane has no garbage
// collector, so the pods stay, and it only remains to remove their owner.
func orphanPods(t *testing.T, namespace string) {
	require.NoError(t, send("DELETE", "/apis/apps/v1/namespaces/"+namespace+"/statefulsets/duva", ""))
	for _, path := range []string{
		"/api/v1/namespaces/" + namespace + "/pods",
		"/apis/apps/v1/namespaces/" + namespace + "/controllerrevisions",
	} {
		list, err := get[struct{ Items []pod }](path)
		require.NoError(t, err)
		for _, object := range list.Items {
			require.NoError(t, send("PATCH", path+"/"+object.Metadata.Name, `{"metadata": {"ownerReferences": null}}`))
		}
	}
}

func anUpgradeRemembersADeletedStatefulSet(t *testing.T) {
	const pods = "/api/v1/namespaces/orphans/pods/"
	must(t, "helm", "install", "duva", ".deploy/chart", "-n", "orphans", "--create-namespace",
		"--set", "image.repository=d,mode=sharded,replicas=6,spreadKeys={a*},tls.enabled=true")
	eventually(t, "the last pod exists", func() bool { return send("GET", pods+"duva-5", "") == nil })
	orphanPods(t, "orphans")
	upgrade := func(values string) string {
		out, _ := try("helm", "upgrade", "duva", ".deploy/chart", "-n", "orphans", "--reuse-values", "--dry-run=server",
			"--set", "persistence.size=20Gi,"+values)
		return out
	}
	for values, want := range map[string]string{
		"replicas=3":        "hook: pre-rollback,pre-upgrade\n",
		"replicas=6":        "name: DUVA_PIPELINE_ORDER",
		"mode=replicated":   "cannot change from sharded-disk",
		"tls.enabled=false": "tls.cluster=false",
	} {
		assert.Contains(t, upgrade(values), want, values)
	}
	require.NoError(t, send("DELETE", pods+"duva-5", ""))
	assert.Contains(t, upgrade("replicas=6"), "hook: pre-rollback\n", "the Job must not block the pod's return")
	assert.Contains(t, upgrade("replicas=5"), "hook: pre-rollback,pre-upgrade\n")
}

// enlargeVolumes follows the steps in the manual, and removes two of five pods in the same upgrade.
func enlargeVolumes(i installation) {
	if testing.Short() {
		i.Skip("it takes a rolling restart")
	}
	i.apply("mode=sharded,replicas=5,config=redirect forward")
	i.write()
	orphanPods(i.T, i.namespace)
	i.apply("replicas=3,persistence.size=20Gi")
	i.verify()
	assert.Contains(i, i.do("INFO cluster"), "cluster_known_nodes:3")
}
