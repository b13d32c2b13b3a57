package console

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/findings"
)

// startScrapedNode returns a node with two prefixes, each of which has had 60 hits.
func startScrapedNode(t *testing.T) *testNode {
	n := startNode(t)
	for _, command := range []string{"INCR", "GET"} {
		for i := range 60 {
			n.ask(command, "mine:"+strconv.Itoa(i))
			n.ask(command, "theirs:"+strconv.Itoa(i))
		}
		n.ask("MEMORY", "PREFIXES")
	}
	return n
}

// scrape returns the metrics for a client at an address. server may begin with "user:password@".
func (n *testNode) scrape(from, server string) string {
	r, w := httptest.NewRequest("GET", "http://"+server+"/metrics", nil), httptest.NewRecorder()
	r.RemoteAddr = from + ":5000"
	if password, ok := r.URL.User.Password(); ok {
		r.SetBasicAuth(r.URL.User.Username(), password)
	}
	n.handler.ServeHTTP(w, r)
	require.Equal(n.t, http.StatusOK, w.Code)
	return w.Body.String()
}

func hitsIn(metrics string) map[string]string {
	hits := map[string]string{}
	for _, m := range regexp.MustCompile(`prefix_hits_total\{prefix="(.*)"\} (.*)`).FindAllStringSubmatch(metrics, -1) {
		hits[m[1]] = m[2]
	}
	return hits
}

func TestAScraperSeesThePrefixesThatTheConsoleWouldShowIt(t *testing.T) {
	const here, afar = "127.0.0.1", "192.0.2.1"
	all, totals := map[string]string{"mine:": "60", "theirs:": "60"}, map[string]string{"": "120"}
	n := startScrapedNode(t)
	for _, tt := range []struct {
		change, from, server string
		want                 map[string]string
	}{
		{"PING", here, "localhost", all},
		{"PING", here, "rebound.example", totals},
		{"PING", afar, "localhost", totals},
		{"CONFIG SET protected-mode no", afar, "localhost", all},
		{"CONFIG SET requirepass p", here, "localhost", totals},
		{"PING", afar, "default:p@duva.example", all},
		{"PING", here, "default:wrong@localhost", totals},
		{"ACL SETUSER u on >p %R~mine:* %W~theirs:*", here, "u:p@localhost", totals},
		{"ACL SETUSER u +memory|prefixes", here, "u:p@localhost", map[string]string{"mine:": "60", "": "60"}},
		{"ACL SETUSER u %R~*", here, "u:p@localhost", all},
		{"ACL SETUSER u off", here, "u:p@localhost", totals},
		{"CONFIG SET http-console no", here, "default:p@localhost", totals},
		{"CONFIG SET http-console yes", here, ":p@localhost", all},
		{"CLIENT PAUSE 600000", here, "default:p@localhost", all},
	} {
		require.Regexp(t, `^\+`, n.ask(strings.Fields(tt.change)...), tt.change)
		metrics := n.scrape(tt.from, tt.server)
		assert.Equal(t, tt.want, hitsIn(metrics), tt)
		assert.True(t, strings.Contains(metrics, "\nredis_rejected_connections_total 0\n"), tt)
	}
}

func TestOnlyAWrongPasswordOfAScraperCountsAsAFailedLogin(t *testing.T) {
	n := startNode(t, "--requirepass", "p")
	n.scrape("127.0.0.1", "localhost")
	n.scrape("127.0.0.1", "default:p@localhost")
	assert.Empty(t, n.handler.failures.byHost)
	n.scrape("127.0.0.1", "prometheus:wrong@localhost")
	assert.Equal(t, map[string]int{"127.0.0.1": 1}, n.handler.failures.byHost)
	assert.Contains(t, n.ask("ACL", "LOG"), "prometheus")
}

func TestTheErrorCodesOfScriptsNeedTheRightsToInfoAndAllKeys(t *testing.T) {
	n := startNode(t, "--requirepass", "p")
	for _, code := range []string{"ann", "bob", "bob", "OOM"} {
		n.ask("EVAL", "return {err = ARGV[1] .. ' is wrong'}", "0", code)
	}
	hidden := []string{`{err="OOM"} 1`, `{err="other"} 3`}
	for rights, want := range map[string][]string{
		"+info %R~*": {`{err="OOM"} 1`, `{err="ann"} 1`, `{err="bob"} 2`}, "+info ~a*": hidden, "+get ~*": hidden,
	} {
		n.ask(strings.Fields("ACL SETUSER u reset on >p " + rights)...)
		metrics := n.scrape("127.0.0.1", "u:p@localhost")
		assert.ElementsMatch(t, want, regexp.MustCompile(`\{err=.*`).FindAllString(metrics, -1), rights)
	}
}

func TestReadinessNamesNoKeyOfAFailedRestore(t *testing.T) {
	n, w := startNode(t), httptest.NewRecorder()
	n.node.ShowRestore(findings.Restore{Began: 1, Problem: `key "ann" is in database 3`})
	n.handler.ServeHTTP(w, httptest.NewRequest("GET", "/readyz", nil))
	assert.Equal(t, http.StatusServiceUnavailable, w.Code)
	assert.NotContains(t, w.Body.String(), `"ann"`)
}

func TestAScrapeWithoutCredentialsHidesWhatLooksLikeASecret(t *testing.T) {
	n := startNode(t)
	for _, command := range []string{"INCR", "GET"} {
		for i := range 60 {
			for _, prefix := range []string{"page:", "api:qwhfkzuvbnxmeoplrtsa:", "inbox:ann@example.com:"} {
				n.ask(command, prefix+strconv.Itoa(i))
			}
		}
		n.ask("MEMORY", "PREFIXES")
	}
	assert.Equal(t, map[string]string{"page:": "60", "": "120"}, hitsIn(n.scrape("127.0.0.1", "localhost")))
	assert.Contains(t, hitsIn(n.scrape("127.0.0.1", "default:any@localhost")), "inbox:ann@example.com:")
}
