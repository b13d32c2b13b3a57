//go:build processes && browser

package processes

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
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
	leader, followers := r.roles()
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
		r.await(func() bool {
			return statusWith(t, r.web[followers[1]], balancer, first) == http.StatusUnauthorized
		}, "the restarted node does not learn of the logout")
		expect(http.StatusOK, second)
	})
	c.do(strings.Fields("ACL SETUSER default nopass")...)

	b.check("memory is visible on a phone", page+"/#overview", 390, func(t *testing.T) {
		b.await(alive + " && " + fitsWindow("#map"))
		b.eval("document.getElementById('cluster').scrollIntoView({block: 'center'})")
		b.picture("nodes-390")
		b.eval("location.hash = 'clients'")
		b.await(textIs("people", "Disconnect") + " && " + fitsWindow("#people"))
		b.picture("clients-390")
	})

	b.check("the lowest maxmemory is the current one", page+"/#overview", 1280, func(t *testing.T) {
		c.do("CONFIG", "SET", "maxmemory", "400mb")
		b.await(textIs("attention", "On "+here+": maxmemory is 400 MB, but the lower limit of 200 MB"))
		assert.NotContains(t, b.eval("document.getElementById('health').textContent"), "Healthy")
		const drawn = `for (const n of nodes) {
				n.curve = n.here ? [100, 200, 400, 800].map(mb => [mb << 20, mb / 1000]) : [];
			}
			memoryCurve();
			document.getElementById('curve').innerText`
		assert.Contains(t, b.eval(drawn), "20.0% with 200 MB")
		b.picture("limits")
	})

	b.check("an edit without a quorum says whether it may have run", page+"/#keys", 1280, func(t *testing.T) {
		simtest.Long(t)
		b.allowChanges()
		b.openKey("whole")
		b.click("#change", "Edit")
		r.kill(leader)
		r.kill(followers[1])
		b.save("Value", "2")
		// The outcome is known only if the node gives up on the command before the request times out.
		b.await(textIs("objection", "may or may not take effect") + " || " + textIs("objection", "The change was refused"))
		objection := fmt.Sprint(b.eval("document.getElementById('objection').textContent"))
		assert.Regexp(t, "quorum|no shard has a leader", objection)
		b.picture("no-quorum")
		r.startNode(leader)
		if strings.Contains(objection, "The change was refused") {
			r.awaitInReply(leader, "1", "GET", "whole")
		}
	})

	b.check("stale figures are dimmed", page+"/#overview", 1280, func(t *testing.T) {
		const dimmed = "getComputedStyle(document.getElementById('overview')).filter.includes('grayscale')"
		b.await("!!document.querySelector('#map td') && !" + dimmed)
		r.kill(followers[0])
		b.await(dimmed + " && " + textIs("health", "The figures are from"))
		b.picture("stale")
		r.startNode(followers[0])
		b.await("!" + dimmed)
	})
}

// fitsWindow reports whether all cells of a table can be seen without scrolling sideways.
func fitsWindow(table string) string {
	return fmt.Sprintf(`[...document.querySelectorAll('%s :is(th, td)')].every(e =>
		e.checkVisibility() && e.getBoundingClientRect().right <= 390)`, table)
}

// manualViewer returns the command with which the manual creates a user for the console.
func manualViewer(t testing.TB) []string {
	manual, err := os.ReadFile("../../../.docs/security.md")
	require.NoError(t, err)
	command := regexp.MustCompile(`ACL SETUSER viewer (.*\\\n)*.*`).Find(manual)
	return strings.Fields(strings.NewReplacer("'", "", `\`, "").Replace(string(command)))
}

func TestBrowserKeepsTheUsersPlace(t *testing.T) {
	s, address := startWithPage(t, "--requirepass", "secret")
	page := "http://" + address
	c := dialBackstage(t, s.addresses[0])
	c.do("AUTH", "secret")
	c.do(manualViewer(t)...)
	c.do(strings.Fields("ACL SETUSER limited on >s3cret ~* +@all -client|kill -select")...)
	c.do("SET", "k", "v")
	c.do("SELECT", "1")
	c.do("MSET", "user:\xff", "of database 1", "other", "")
	b := startBrowser(t)

	b.check("the curve asks for more reads", page+"/#overview", 1280, func(*testing.T) {
		b.logIn("default", "secret")
		b.await(textIs("curve", "needs more reads") + " && document.getElementById('curve').checkVisibility()")
	})

	b.check("the manual's viewer selects a database", page+"/#keys", 1280, func(*testing.T) {
		b.logIn("viewer", "s3cret")
		b.await(treeIs("k"))
		b.fill("[name=db]", "1")
		b.await(treeIs("other", `user:\xff`))
	})

	b.check("a refusal outlasts a refresh", page+"/#clients", 1280, func(t *testing.T) {
		b.logIn("limited", "s3cret")
		b.allowChanges()
		b.click("#people button", "Disconnect")
		b.click("#confirm button", "Disconnect")
		b.await(textIs("clients", "NOPERM"))
		b.eval("show()")
		assert.Contains(t, b.eval("document.getElementById('clients').innerText"), "NOPERM")
		assert.Contains(t, b.eval("document.getElementById('health').innerText"), "Healthy")
		b.picture("refused")

		b.eval("link('other', 1).click()")
		b.await(textIs("trouble", "NOPERM"))
	})

	b.check("a refresh keeps the focus", page+"/#clients", 1280, func(t *testing.T) {
		b.logIn("default", "secret")
		b.await(textIs("people", "Disconnect"))
		for _, button := range []string{"#people td button", "#people th button"} {
			b.eval(fmt.Sprintf("document.querySelector(%q).focus(); show()", button))
			assert.Equal(t, true, b.eval(fmt.Sprintf("document.activeElement === document.querySelector(%q)", button)))
		}
	})

	b.check("a reload keeps the search and the open key", page+"/#keys", 1280, func(*testing.T) {
		b.logIn("default", "secret")
		b.await(treeIs("k"))
		b.fill("[name=db]", "1")
		b.choosePattern("#find", true)
		b.find("u?er:*")
		b.openKey(`user:\xff`)
		b.reload()
		b.await(treeIs(`user:\xff`) + " && " + textIs("value", "of database 1"))
	})

	b.check("Delete all offers to unlock", page+"/#keys", 1280, func(*testing.T) {
		b.logIn("default", "secret")
		b.await(treeIs("k"))
		b.click("#purge", "Delete all")
		b.click("#confirm button", "Allow changes")
		b.await(textIs("confirm", "Delete all these keys?"))
	})
}
