//go:build processes && clients

package processes

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

const nchanModule = "/usr/lib/nginx/modules/ngx_nchan_module.so"

const nchanSettings = `load_module ` + nchanModule + `;
daemon off;
pid nginx.pid;
error_log stderr notice;
events {}
http {
	access_log off;
	client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
	upstream duva {
		nchan_redis_server %s;
	}
	server {
		listen %s;
		location ~ /(\w+)$ {
			nchan_pubsub;
			nchan_channel_id $1;
			nchan_redis_pass duva;
		}
	}
}
`

// runNchan publishes at one nginx and subscribes at another. Each of them gets the address of one node.
func runNchan(t *testing.T, nodes []string) {
	if _, err := os.Stat(nchanModule); err != nil {
		proctest.Missing(t, "Nchan", "libnginx-mod-nchan is not installed")
	}
	publisher, subscriber := startNchan(t, nodes[0]), startNchan(t, nodes[1])
	for i := range 12 {
		channel := fmt.Sprint("/news", i)
		require.NoError(t, publishAtNchan(publisher+channel, "stored"))
		stream, err := nchanRequest(http.MethodGet, subscriber+channel, "", "text/event-stream")
		require.NoError(t, err)
		defer stream.Close()
		events := bufio.NewScanner(stream)
		require.Equal(t, "stored", nextEvent(events))
		require.NoError(t, publishAtNchan(publisher+channel, "live"))
		require.Equal(t, "live", nextEvent(events))
	}
}

// startNchan returns the URL of an nginx that has connected to a cluster.
func startNchan(t *testing.T, node string) (url string) {
	dir, address := t.TempDir(), porttest.Address(porttest.Free(t, 1)[0])
	settings := fmt.Appendf(nil, nchanSettings, node, address)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nginx.conf"), settings, 0o600))
	proctest.Start(t, commandIn(t.Context(), dir, []string{"/usr/sbin/nginx", "-p", dir, "-c", "nginx.conf"}))
	url = "http://" + address
	proctest.Await(t, func() error { return publishAtNchan(url+"/ready", "x") })
	return url
}

func publishAtNchan(url, message string) error {
	body, err := nchanRequest(http.MethodPost, url, message, "text/plain")
	if err != nil {
		return err
	}
	return body.Close()
}

// nchanRequest returns the body of a successful response.
func nchanRequest(method, url, body, accept string) (io.ReadCloser, error) {
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", accept)
	response, err := (&http.Client{Timeout: *proctest.Patience}).Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		response.Body.Close()
		return nil, fmt.Errorf("%s %s: %s", method, url, response.Status)
	}
	return response.Body, nil
}

// nextEvent returns the data of the next server-sent event, or "" if the stream ends.
func nextEvent(lines *bufio.Scanner) string {
	for lines.Scan() {
		if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
			return data
		}
	}
	return ""
}
