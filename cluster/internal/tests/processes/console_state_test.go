//go:build processes && browser

package processes

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// startBalancer returns the URL of a load balancer that sends each request to the next address.
func startBalancer(t testing.TB, addresses []string) string {
	var turn atomic.Int64
	balancer := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host = "http", addresses[int(turn.Add(1))%len(addresses)]
	}})
	t.Cleanup(balancer.Close)
	return balancer.URL
}

// statusWith returns the status of a request to a node, as a load balancer at a URL would pass it on with a cookie.
func statusWith(t testing.TB, address, balancer string, cookie *http.Cookie) int {
	r, err := http.NewRequest("POST", "http://"+address+"/api/run", strings.NewReader(`{"commands": [["PING"]]}`))
	require.NoError(t, err)
	r.Host, r.Close = strings.TrimPrefix(balancer, "http://"), true
	r.AddCookie(cookie)
	response, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	return response.StatusCode
}

// cookie returns the only cookie of the page.
func (b *browser) cookie() *http.Cookie {
	c := b.do("Network.getCookies", nil)["cookies"].([]any)[0].(map[string]any)
	return &http.Cookie{Name: c["name"].(string), Value: c["value"].(string)}
}

// TestBrowserTellsTheTruthAboutACluster uses one replicated cluster, whose nodes die at the end.
func TestBrowserTellsTheTruthAboutACluster(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(secret, []byte("the secret of this test's cluster"), 0o600))
	r := startTrio(t, "--cluster-secret-file", secret, "--maxmemory", "200mb")
	_, followers := r.roles()
	here, page := r.addresses[followers[0]], "http://"+r.web[followers[0]]
	c := dialBackstage(t, here)
	b := startBrowser(t)

	b.check("the shell knows which settings are shared", page+"/#shell", 1280, func(t *testing.T) {
		b.allowChanges()
		for _, step := range [][2]string{
			{"CONFIG SET Maxmemory-Policy allkeys-lru", "applies to all nodes"},
			{"CONFIG SET min-slaves-to-write 0", "applies to all nodes"},
			{"CONFIG SET maxmemory 200mb", "the lowest maxmemory"},
			{"CONFIG SET timeout 0", "applies only to node " + here},
			{"CONFIG SET timeout 0 lfu-log-factor 9", "lfu-log-factor applies to all nodes"},
		} {
			b.fill("#command", step[0])
			b.await(textIs("scope", step[1]))
			assert.Equal(t, "OK", b.command(step[0]))
			assert.Contains(t, b.eval("document.getElementById('out').textContent"), step[1])
		}
		b.fill("#command", "CONFIG SET maxmemory 5mb")
		b.picture("reach")
		policy := dialBackstage(t, r.addresses[followers[1]]).do("CONFIG", "GET", "maxmemory-policy")
		assert.Equal(t, "allkeys-lru", textsOf(policy)[1])
	})

	balancer := startBalancer(t, r.web)
	c.do(strings.Fields("ACL SETUSER ann on >s3cret ~* +@all")...)
	c.do(strings.Fields("ACL SETUSER default resetpass >secret")...)
	b.check("a login and its end hold on every node", balancer+"/#keys", 1280, func(t *testing.T) {
		expect := func(status int, cookie *http.Cookie) {
			for _, address := range r.web {
				assert.Equal(t, status, statusWith(t, address, balancer, cookie), address)
			}
		}
		for _, address := range r.web {
			r.await(func() bool {
				return statusWith(t, address, balancer, &http.Cookie{Name: "none"}) == http.StatusUnauthorized
			}, "the password does not reach %s", address)
		}
		b.logIn("ann", "s3cret")
		first := b.cookie()
		b.allowChanges()
		unlocked := b.cookie()
		expect(http.StatusOK, first)
		b.click("#logout", "Log out")
		b.await("!document.getElementById('login').hidden")
		expect(http.StatusUnauthorized, first)
		expect(http.StatusUnauthorized, unlocked)

		b.logIn("ann", "s3cret")
		second := b.cookie()
		b.open("about:blank", 1280, "light")
		r.kill(followers[1])
		r.startNode(followers[1])
		r.awaitReady(followers[1])
		expect(http.StatusOK, second)
		expect(http.StatusUnauthorized, first)
	})
	c.do(strings.Fields("ACL SETUSER default nopass")...)
}
