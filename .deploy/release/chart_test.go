//go:build processes && linux

package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func render(t *testing.T, values string) (string, error) {
	return try("helm", "template", "duva", released(t, "*.tgz"), "--set", "image.repository=duva,"+values)
}

func TestTheChartRefusesWrongValues(t *testing.T) {
	for values, want := range map[string]string{
		"image.repository=":            "set image.repository",
		"mode=sentinel":                "replicated",
		"replicaCount=3":               "replicaCount",
		"replicas=2":                   "at least 3 pods",
		"replicas=10":                  "at most 9 pods",
		"mode=standalone,replicas=5":   "need a cluster",
		"resources.limits.memory=1GB":  "match pattern",
		"resources.limits.memory=16Gi": "persistence.size must be at least 35025Mi",
		"tls.existingSecret=mine":      "need tls.enabled",
		"config=maxmemory 1gb":         "remove maxmemory",
		"backup.to=s3://bucket":        "needs backup.s3.endpoint",
		"backup.to=/backup":            "needs backup.existingClaim",
	} {
		out, err := render(t, values)
		assert.Error(t, err, values)
		assert.Contains(t, out, want, values)
	}
}

// TestOwnSecretsMakeTheChartReproducible is what Argo CD needs, which renders without access to the cluster.
func TestOwnSecretsMakeTheChartReproducible(t *testing.T) {
	const values = "auth.existingSecret=a,tls.enabled=true,tls.existingSecret=b,serviceMonitor.enabled=true"
	first, err := render(t, values)
	require.NoError(t, err, first)
	second, _ := render(t, values)
	assert.Equal(t, first, second)
	assert.Contains(t, first, "kind: ServiceMonitor")
}

func TestTheChartKeepsClientsInTheirZoneOnlyOnRequest(t *testing.T) {
	for values, want := range map[string]int{"service.preferSameZone=true": 1, "service.type=ClusterIP": 0} {
		out, err := render(t, values)
		require.NoError(t, err, out)
		require.Equal(t, want, strings.Count(out, "\n  trafficDistribution: PreferClose\n"))
	}
}

func TestTheChartPausesBetweenThePodsOfACluster(t *testing.T) {
	for values, want := range map[string]int{"mode=sharded": 10, "minReadySeconds=0": 0, "minReadySeconds=null": 10} {
		out, err := render(t, values)
		require.NoError(t, err, out)
		assert.Contains(t, out, fmt.Sprintf("\n  minReadySeconds: %d\n", want), values)
	}
}

func TestTheChartPassesSpreadKeysToACluster(t *testing.T) {
	for values, want := range map[string]string{
		"spreadKeys={cache:*,:1:*}":      `{name: DUVA_SPREAD_KEYS, value: "cache:*,:1:*"}`,
		"spreadKeys={cache:}":            "match pattern",
		"mode=standalone,spreadKeys={*}": "needs a cluster",
	} {
		out, _ := render(t, values)
		assert.Contains(t, out, want, values)
	}
}

func TestTheValuesOfTheManualRender(t *testing.T) {
	const example = "sed -n '/^```yaml/,/^```$/{/```/!p}' .docs/kubernetes.md"
	out := must(t, "sh", "-c", example+" | helm template duva .deploy/chart -f -")
	assert.Contains(t, out, `{name: DUVA_MAXMEMORY, value: "70%"}`)
	assert.Contains(t, out, `{name: DUVA_BACKUP_TO, value: "s3://backups/duva"}`)
}

// installation is a release of the chart with the name duva, in a namespace of its own.
type installation struct {
	*testing.T
	*kubelet
}

func TestTheChartInKubernetes(t *testing.T) {
	startControlPlane(t)
	t.Run("order", onlyANewClusterGetsAPipelineOrder)
	t.Run("orphans", anUpgradeRemembersADeletedStatefulSet)
	for name, scenario := range map[string]func(installation){
		"restart":    rollingRestart,
		"shrink":     shrinkInMemory,
		"grow":       growAndRollBack,
		"volumes":    enlargeVolumes,
		"standalone": standalone,
		"tls":        switchTLS,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			scenario(installation{t, startKubelet(t, name, unpack(t, runtime.GOARCH))})
		})
	}
}

func onlyANewClusterGetsAPipelineOrder(t *testing.T) {
	for _, tt := range []struct {
		command, values string
		want            bool
	}{
		{"template unknown", ",spreadKeys={a*}", false},
		{"install old -o json", "", false},
		{"upgrade old -o json", ",spreadKeys={a*}", false},
		{"install new -o json", ",spreadKeys={a*}", true},
		{"upgrade new -o json", ",spreadKeys={a*}", true},
		{"install own -o json", ",spreadKeys={a*},config='pipeline-order client'", false},
	} {
		out := must(t, "sh", "-c", "helm "+tt.command+" .deploy/chart --no-hooks --set image.repository=duva"+tt.values)
		assert.Equal(t, tt.want, strings.Contains(out, "name: DUVA_PIPELINE_ORDER"), tt.command)
	}
}

func rollingRestart(i installation) {
	page, err := os.ReadFile(".docs/kubernetes.md")
	require.NoError(i, err)
	for _, command := range regexp.MustCompile(`(?m)^    helm (template|install) .*`).FindAllString(string(page), -1) {
		must(i.T, "sh", "-c", command+" -n "+i.namespace)
	}
	i.write()
	assert.Contains(i, i.do("INFO replication"), "replicated:1")
	assert.InEpsilon(i, 0.67*(1<<30), i.maxmemory(), 0.001)
	auth := i.secret("duva-auth")

	i.apply("resources.limits.memory=256Mi,config=maxmemory-policy allkeys-lru")
	for _, name := range []string{"duva-0", "duva-1", "duva-2"} {
		_, pods := i.find(name)
		assert.Equal(i, 2, pods, name)
	}
	i.verify()
	assert.Equal(i, auth, i.secret("duva-auth"))
	assert.InEpsilon(i, 0.57*(256<<20), i.maxmemory(), 0.001)
	assert.Contains(i, i.do("CONFIG GET maxmemory-policy"), "allkeys-lru")
	eventually(i.T, "the budget allows one eviction", func() bool {
		type budget struct {
			Status struct{ DisruptionsAllowed int }
		}
		b, _ := get[budget]("/apis/policy/v1/namespaces/" + i.namespace + "/poddisruptionbudgets/duva")
		return b.Status.DisruptionsAllowed == 1
	})
	i.refuse("mode=sharded", "cannot change")
}

// shrinkInMemory removes two of five pods, which are the majority of some shards. No pod can resolve the names that
// the clients get.
func shrinkInMemory(i installation) {
	i.apply("mode=sharded,storage=memory,replicas=5,tls.enabled=true," +
		"external.domain=cache.test,config=redirect forward")
	i.write()
	eventually(i.T, "the replicas have spread to a pod that has its host name", func() bool {
		return strings.Contains(i.do("CLUSTER SLOTS"), "duva-1.cache.test")
	})
	certificates := i.secret("duva-tls")
	roots := x509.NewCertPool()
	require.True(i, roots.AppendCertsFromPEM(certificates.Data["ca.crt"]))
	p, _ := i.find("duva-0")
	for _, name := range []string{"duva", "duva-0.cache.test", "duva-0.duva-nodes.shrink.svc.cluster.local"} {
		conn, err := tls.Dial("tcp", p.ip+":6379", &tls.Config{RootCAs: roots, ServerName: name})
		require.NoError(i, err)
		conn.Close()
	}

	i.apply("replicas=3")
	i.verify()
	assert.Contains(i, i.do("INFO cluster"), "cluster_known_nodes:3")
	assert.Equal(i, certificates, i.secret("duva-tls"))
	i.refuse("tls.enabled=false", "tls.cluster=false")
}

func growAndRollBack(i installation) {
	if testing.Short() {
		i.Skip("a removed node waits a minute before it joins again")
	}
	grow := func() {
		i.apply("replicas=5")
		eventually(i.T, "each pod has a replica", func() bool {
			return strings.Contains(i.do("INFO replication"), "replicated_copies:4")
		})
	}
	i.apply("")
	i.write()
	grow()
	paused, _ := i.find("duva-1")
	require.NoError(i, paused.cmd.Process.Signal(syscall.SIGSTOP))
	i.refuse("replicas=3", "duva-scale")
	require.NoError(i, paused.cmd.Process.Signal(syscall.SIGCONT))
	last, _ := i.find("duva-4")
	require.NotNil(i, last, "the failed upgrade has deleted no pod")

	must(i.T, "helm", "rollback", "duva", "1", "-n", i.namespace)
	i.awaitRollout()
	assert.Contains(i, i.do("INFO cluster"), "cluster_known_nodes:3")
	i.verify()
	grow() // the removed nodes return with their volumes
	i.verify()
}

func switchTLS(i installation) {
	if testing.Short() {
		i.Skip("it takes three rolling restarts")
	}
	i.apply("")
	i.write()
	for _, values := range []string{
		"tls.enabled=true,tls.clientCertificates=true",
		"tls.cluster=false,auth.password=new",
		"tls.enabled=false,tls.clientCertificates=false",
	} {
		i.apply(values)
		i.verify()
	}
}

func standalone(i installation) {
	i.apply("mode=standalone,auth.password=first")
	i.write()
	i.apply("auth.password=second,backup.existingClaim=shared,backup.to=/backup/prod")
	assert.Equal(i, "OK", i.do("AUTH second"))
	i.verify()
	eventually(i.T, "a backup is complete", func() bool {
		manifests, _ := filepath.Glob(i.dir + "/shared/prod/*.json")
		return len(manifests) > 0
	})
	require.NoError(i, os.Rename(i.dir+"/data-duva-0", i.dir+"/lost")) // the next pod gets an empty volume
	i.apply("backup.restoreFrom=/backup/prod")
	i.verify()
}

func (i installation) upgrade(values string) (string, error) {
	return try("helm", "upgrade", "--install", "--reuse-values", "duva", released(i.T, "*.tgz"), "-n", i.namespace,
		"--set", "image.repository=duva,shutdownDelaySeconds=0,minReadySeconds=0,"+values)
}

// apply installs the chart or changes some of its values, and waits for the pods.
func (i installation) apply(values string) {
	i.Helper()
	out, err := i.upgrade(values)
	require.NoError(i, err, out)
	assert.NotContains(i, out, "Warning")
	i.awaitRollout()
}

func (i installation) refuse(values, reason string) {
	out, err := i.upgrade(values)
	assert.Error(i, err, values)
	assert.Contains(i, out, reason)
}

func (i installation) awaitRollout() {
	i.Helper()
	type status struct{ ObservedGeneration, Replicas, ReadyReplicas, UpdatedReplicas int }
	type statefulSet struct {
		Metadata struct{ Generation int }
		Spec     struct{ Replicas int }
		Status   status
	}
	eventually(i.T, "all pods are new and ready", func() bool {
		s, err := get[statefulSet]("/apis/apps/v1/namespaces/" + i.namespace + "/statefulsets/duva")
		n := s.Spec.Replicas
		return i.Failed() || err == nil && s.Status == status{s.Metadata.Generation, n, n, n}
	})
	require.False(i, i.Failed())
}

// do runs a command like "kubectl exec duva-0 -- /duva --do", and returns the reply or the error.
func (i installation) do(command string) string {
	p, _ := i.find("duva-0")
	out, _ := p.command(strings.Fields("--do " + command)...).CombinedOutput()
	return strings.TrimSpace(string(out))
}

const keys = 200 // enough for each shard to have some

func (i installation) write() {
	command := "MSET"
	for n := range keys {
		command += fmt.Sprintf(" key%d value", n)
	}
	eventually(i.T, "the keys are written", func() bool { return i.do(command) == "OK" })
}

func (i installation) verify() {
	i.Helper()
	assert.Equal(i, strconv.Itoa(keys), i.do("DBSIZE"))
}

func (i installation) maxmemory() (bytes int) {
	_, err := fmt.Sscanf(i.do("CONFIG GET maxmemory"), "maxmemory\n%d", &bytes)
	require.NoError(i, err)
	return bytes
}

func (i installation) secret(name string) secret {
	s, err := get[secret](i.path("secrets/" + name))
	require.NoError(i, err)
	return s
}
