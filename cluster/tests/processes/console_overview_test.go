//go:build processes && browser

package processes

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// tileText is the text of the tile whose title begins with a name.
func tileText(name string) string {
	return fmt.Sprintf("[...document.querySelectorAll('#figures div')].find(d => d.textContent.startsWith(%q)).innerText", name)
}

func TestBrowserSurveysAllDatabases(t *testing.T) {
	s, page := startWithPage(t)
	c := dialBackstage(t, s.addresses[0])
	c.do("SET", "report:small", "v")
	c.do("SELECT", "1")
	c.do("SET", "report:huge", strings.Repeat("x", 100_000))
	b := startBrowser(t)
	b.open("http://"+page+"/", 1280, "light")
	b.await(visible + "!!document.querySelector('#figures svg')")
	b.click("#survey", "Scan")
	b.await(textIs("big", "report:small"))
	require.Regexp(t, `report:huge\s+string in db1\s+9\d KB\s+report:small\s+string in db0`, b.eval("document.getElementById('big').innerText"))
	b.click("#by button", "Prefixes")
	b.click("#big button", "report:")
	b.await(treeIs("report:huge"))
	assert.NotContains(t, c.text("INFO", "errorstats"), "errorstat_", "the page causes no errors")
	assert.Empty(t, b.faults)
}

func TestBrowserSumsUpReplicatedNodes(t *testing.T) {
	r := startTrio(t, "--maxmemory", "200mb")
	r.roles()
	b := startBrowser(t)
	b.open("http://"+r.web[0]+"/", 1280, "light")
	b.await(visible + alive)
	assert.NotContains(t, b.eval("document.getElementById('map').innerText"), "shards 0")
	b.await("[...document.querySelectorAll('#map td:nth-child(2)')].map(e => e.textContent).sort().join() === " +
		"'Follower,Follower,Leader'")
	assert.Contains(t, b.eval(tileText("Memory")), "of 200 MB")
	b.eval("window.opened = Date.now() / 1000")
	b.await("(s => s.length === 3 && s[0] > opened && series('SECONDS', s, 'requests').every(n => n === 0))(slotsOf('SECONDS', 3))")
	assert.Regexp(t, `^Requests/s\s+0\s`, b.eval(tileText("Requests")), "the page does not count its own requests")

	var clients []backstage
	for _, address := range r.addresses {
		clients = append(clients, dialBackstage(t, address))
	}
	const reads = 200
	r.await(func() bool {
		for _, c := range clients {
			c.do("SET", "hot", "v")
			require.NoError(t, c.conn.Send(slices.Repeat([][]string{{"GET", "hot"}}, reads)...))
			for range reads {
				_, err := c.conn.Receive()
				require.NoError(t, err)
			}
		}
		pause(20 * time.Millisecond)
		return b.eval(textIs("hot", "3 nodes")) == true
	}, "the hot key is not shown")
	assert.EqualValues(t, 1, b.eval("document.querySelectorAll('#hot tr').length"))
	assert.Regexp(t, `quorum wait [1-9]\d*%`, b.eval("document.getElementById('causes').innerText"))
	b.picture("replicated")

	const findingOfAll = `nodes.forEach((n, i) => n.findings = [{id: 'full', meaning: 90 + i + ' %', advice: ''}]);
		overview();
		[...document.querySelectorAll('#attention li')].map(item => item.title.match(/9\d %/g)).join('|')`
	assert.Equal(t, "90 %,91 %,92 %", b.eval(findingOfAll), "one item has the figures of all nodes")
	assert.Empty(t, b.faults)
}

func TestBrowserShowsARunningImport(t *testing.T) {
	source := startStandalone(t)
	s, page := startWithPage(t)
	c := dialBackstage(t, s.addresses[0])
	host, port, _ := strings.Cut(source.addresses[0], ":")
	c.do("IMPORT", "FROM", host, port)
	b := startBrowser(t)
	b.open("http://"+page+"/", 1280, "light")
	b.await(textIs("imports", "following") + " && !document.getElementById('imports').hidden")
	b.await(textIs("imports", "from "+source.addresses[0]+" to this server"))
	assert.NotContains(t, b.eval("document.getElementById('imports').textContent"), page)
	c.do("IMPORT", "STOP")
	b.await("document.getElementById('imports').hidden")
	assert.Empty(t, b.faults)
}
