//go:build interop

package interop

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/cluster/tests/porttest"
)

func TestKeysStayInTheirDirectoryOfNginx(t *testing.T) { // origin:O14
	dir, port := t.TempDir(), strconv.Itoa(porttest.Free(t, 1)[0])
	for name, text := range map[string]string{
		"www/prices/apple": "19.90", "www/prices/sub/pear": "1", "www/orders/1": "an order",
		"nginx.conf": `daemon off; master_process off; pid pid; events {}
			http {
				access_log off; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
				server { listen 127.0.0.1:` + port + `; root www; dav_methods PUT DELETE; expires 1h; gzip on; gzip_types *; gzip_min_length 1; }
			}`,
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	pgtest.Serve(t, port, "nginx", "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	p := startProcess(t, "--origin", "price:*", "http://127.0.0.1:"+port+"/prices/$1", "write", "through", "header", "Accept-Encoding: gzip", "timeout", "1m")
	assert.Equal(t, bulk("19.90"), p.ask("GET", "price:apple"))
	assert.Greater(t, decoded(p.ask("TTL", "price:apple")).Int, int64(3000))
	assert.Equal(t, "+OK\r\n", p.ask("SET", "price:a b%2Fc?", "2"))
	assert.FileExists(t, filepath.Join(dir, "www/prices/a b%2Fc?"))
	for _, key := range []string{"../orders/1", `..\orders\1`, "sub/pear", "/", "..", "..%2Forders%2F1", "%2e%2e"} {
		assert.Regexp(t, `^(\$-1|-ORIGIN refused)`, p.ask("GET", "price:"+key), key)
		assert.Contains(t, p.ask("SET", "price:"+key, "x"), "-ORIGIN refused", key)
		p.ask("DEL", "price:"+key)
	}
	assert.Equal(t, "an order", string(must(os.ReadFile(filepath.Join(dir, "www/orders/1")))))
}

// The name of the service does not exist, so only the proxy can reach it.
func TestHTTPSOriginsUseTheProxyOfTheEnvironment(t *testing.T) {
	service := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.Host, r.URL.Path) }))
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	cert := authority.Sign(&x509.Certificate{DNSNames: []string{"prices.invalid"}}, &key.PublicKey, authority.Cert)
	service.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{cert}, PrivateKey: key}}}
	service.StartTLS()
	defer service.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "CONNECT prices.invalid:443", r.Method+" "+r.Host)
		to := must(net.Dial("tcp", service.Listener.Addr().String()))
		defer to.Close()
		from, _, err := http.NewResponseController(w).Hijack()
		if !assert.NoError(t, err) {
			return
		}
		defer from.Close()
		_, _ = io.WriteString(from, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(from, to) }()
		_, _ = io.Copy(to, from)
	}))
	defer proxy.Close()
	roots := filepath.Join(t.TempDir(), "roots")
	require.NoError(t, os.WriteFile(roots, authority.PEM(), 0o600))
	porttest.Program(t) // the build must not see the proxy
	t.Setenv("SSL_CERT_FILE", roots)
	t.Setenv("HTTPS_PROXY", proxy.URL)
	p := startProcess(t, "--origin", "price:*", "https://prices.invalid/$1", "timeout", "1m")
	assert.Equal(t, bulk("prices.invalid/apple"), p.ask("GET", "price:apple"))
}
