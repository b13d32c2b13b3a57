package netio

import (
	"net"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/config"
)

// healthSettings returns settings with which a health check finds the listener.
func healthSettings(t *testing.T, l net.Addr, settings ...string) *config.Config {
	t.Helper()
	cfg, err := config.Load(settings, nil, nil)
	require.NoError(t, err)
	if tcp, ok := l.(*net.TCPAddr); ok {
		cfg.Port = tcp.Port
	}
	return cfg
}

func TestHealthCheckReportsTheServersReply(t *testing.T) {
	n := startNode(t, "tcp")
	assert.NoError(t, HealthCheck(healthSettings(t, n.addr)))
	assert.NoError(t, HealthCheck(healthSettings(t, n.addr, "--bind", "*")))
	assert.NoError(t, HealthCheck(healthSettings(t, n.addr, "--bind", "-127.0.0.1", "::1")))
	require.Equal(t, "+OK\r\n", n.ask("CONFIG", "SET", "requirepass", "p"))
	assert.NoError(t, HealthCheck(healthSettings(t, n.addr)), "the server is healthy")
	require.Equal(t, "+OK\r\n", n.ask("CONFIG", "SET", "maxclients", "1"))
	n.until("the last health check has ended, or it makes room for the next", func() bool { return n.server.count.Load() == 1 })
	assert.EqualError(t, HealthCheck(healthSettings(t, n.addr)), "-ERR max number of clients reached")
	assert.ErrorContains(t, HealthCheck(healthSettings(t, nil, "--port", "0")), "port is 0")
}

func TestHealthCheckOfAUnixSocket(t *testing.T) {
	path := socketPath(t)
	port := strconv.Itoa(porttest.Free(t, 1)[0])
	n := startNode(t, "tcp", "--port", port, "--unixsocket", path)
	assert.NoError(t, HealthCheck(healthSettings(t, nil, "--port", "0", "--unixsocket", path)))
	assert.Error(t, HealthCheck(healthSettings(t, nil, "--port", "0", "--unixsocket", path+"x")))
	n.server.Shutdown(0) // a port could belong to another server by now
	assert.Error(t, HealthCheck(healthSettings(t, nil, "--port", "0", "--unixsocket", path)))
}

func TestHealthCheckWithTLS(t *testing.T) {
	files := newTLSFiles(t)
	n := startNode(t, "tls", files.settings()...)
	cfg := healthSettings(t, nil, append(files.settings(), "--port", "0")...)
	cfg.TLSPort = n.addr.(*net.TCPAddr).Port
	assert.NoError(t, HealthCheck(cfg))
	cfg.TLSCertFile = "none"
	assert.Error(t, HealthCheck(cfg), "the server wants a certificate")
}

func TestHealthCheckRejectsOtherServers(t *testing.T) {
	for _, reply := range []string{"HTTP/1.1 400 Bad Request\r\n", "-LOADING Redis is loading the dataset in memory\r\n", "", "+PONG"} {
		l := listenAnywhere(t)
		go func() {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = nc.Read(make([]byte, 100))
			_, _ = nc.Write([]byte(reply))
			_ = nc.Close()
		}()
		assert.Error(t, HealthCheck(healthSettings(t, l.Addr())), reply)
	}
}
