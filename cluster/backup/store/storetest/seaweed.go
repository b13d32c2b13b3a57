package storetest

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/porttest"
	"duva/config"
	"duva/resp/proctest"
)

// StartSeaweed starts the SeaweedFS binary specified by $WEED, and creates Bucket. The server accepts only signed S3
// requests, listens only on the loopback address, and sends no telemetry.
func StartSeaweed(t testing.TB) config.S3 {
	if test, ok := t.(*testing.T); ok {
		simtest.Slow(test)
	}
	program := os.Getenv("WEED")
	require.NotEmpty(t, program, "set WEED to the path of the program weed of SeaweedFS")
	dir, ports := t.TempDir(), porttest.Free(t, 4) // each service also uses its port plus 10,000
	users := fmt.Appendf(nil, `{"identities": [{"name": "test", "actions": ["Read", "Write", "List"],
		"credentials": [{"accessKey": %q, "secretKey": %q}]}]}`, KeyID, Secret)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "s3.json"), users, 0o600))
	cmd := exec.Command(program, "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
		"-master.telemetry=false", "-master.telemetry.url=", "-master.peers=none", "-volume.minFreeSpace=0",
		"-volume.max=100", "-s3", "-s3.config=s3.json", "-s3.port.iceberg=0",
		"-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock")
	for i, service := range []string{"master", "volume", "filer", "s3"} {
		cmd.Args = append(cmd.Args, fmt.Sprintf("-%s.port=%d", service, ports[i]))
	}
	cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir, "TMPDIR=" + dir}
	proctest.Start(t, cmd)
	endpoint := "http://" + porttest.Address(ports[3])
	await(t, http.MethodGet, endpoint+"/"+Bucket, http.StatusForbidden)
	await(t, http.MethodPost, "http://"+porttest.Address(ports[2])+"/buckets/"+Bucket+"/", http.StatusCreated)
	// Once a new master has its first volume, it warms up, and assigns no more space for over ten seconds.
	for range 2 {
		await(t, http.MethodGet, "http://"+porttest.Address(ports[0])+"/dir/assign?collection="+Bucket, http.StatusOK)
	}
	return Settings(t, endpoint, KeyID, Secret)
}

// await repeats an unsigned request until it gets the given status.
func await(t testing.TB, method, url string, status int) {
	r, err := http.NewRequest(method, url, nil)
	require.NoError(t, err)
	proctest.AwaitSetUp(t, func() error {
		reply, err := http.DefaultTransport.RoundTrip(r)
		if err != nil {
			return err
		}
		defer reply.Body.Close()
		if reply.StatusCode != status {
			return fmt.Errorf("%s %s: %s", method, url, reply.Status)
		}
		return nil
	})
}
