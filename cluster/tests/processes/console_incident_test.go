//go:build processes && browser

package processes

import (
	"fmt"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// rowOf is an expression for a node's row in the node table.
func rowOf(address string) string {
	return fmt.Sprintf("[...document.querySelectorAll('#map tr')].find(r => r.cells[0].innerText.endsWith(%q))", address)
}

// isRed is an expression that is true if an element has the color of critical problems.
func isRed(element string) string {
	return "getComputedStyle(" + element + ").color === 'rgb(192, 31, 46)'"
}

// sendTraffic reads a key on every node until the chart has a few seconds of requests from each.
func sendTraffic(b *browser, s *servers) {
	const reads = 200
	var clients []backstage
	for _, address := range s.addresses {
		clients = append(clients, dialBackstage(b.t, address))
	}
	s.await(func() bool {
		for _, c := range clients {
			require.NoError(b.t, c.conn.Send(slices.Repeat([][]string{{"GET", "whole"}}, reads)...))
			for range reads {
				_, err := c.conn.Receive()
				require.NoError(b.t, err)
			}
		}
		return b.eval(`Object.values(pasts).every(past =>
			series('SECONDS', slotsOf('SECONDS'), 'hits', add, [past]).filter(hits => hits > 0).length > 5)`) == true
	}, "the chart does not show the requests")
}

func TestBrowserShowsALostQuorum(t *testing.T) {
	r := startTrio(t)
	leader, followers := r.roles()
	survivor := followers[0]
	row := rowOf(r.addresses[survivor])
	b := startBrowser(t)
	b.open("http://"+r.web[survivor]+"/", 1280, "light")
	b.await(visible + alive)
	sendTraffic(b, r.servers)
	assert.Contains(t, b.eval(tileText("Hit rate")), "100.0%")

	r.kill(leader)
	r.kill(followers[1])
	b.await(textIs("health", "No quorum") + " && " + textIs("health", "1 of 3 nodes up"))
	assert.Equal(t, "No quorum", b.eval(row+".cells[1].innerText"))
	assert.Equal(t, true, b.eval(isRed(row+".cells[0].firstChild")+" && "+isRed(row+".cells[1].firstChild")))
	assert.EqualValues(t, 0, b.eval("document.querySelectorAll('#map .ok').length"))

	_, err := proctest.Ask(r.addresses[survivor], "GET", "whole")
	require.ErrorContains(t, err, "CLUSTERDOWN")
	// The failure must remain visible during the seconds in which no request finishes.
	b.await("(errors => errors.includes(1) && !errors.at(-1))(series('SECONDS', slotsOf('SECONDS', 60), 'errors'))")
	assert.Regexp(t, `[1-9]\d* failed`, b.eval(tileText("Requests")))
	assert.NotContains(t, b.eval(tileText("Hit rate")), "%")
	for i, name := range []string{"Requests", "Latency", "Hit rate"} {
		assert.Contains(t, b.eval(tileText(name)), "No quorum")
		assert.Equal(t, true, b.eval(isRed(fmt.Sprintf("document.querySelectorAll('#figures strong')[%d]", i))), name)
	}
	b.await(textIs("attention", r.addresses[leader]))
	assert.NotContains(t, b.eval("document.body.innerText"), "CLUSTER FORGET "+r.addresses[leader], "it needs a quorum")
	b.picture("quorum")

	r.startNode(leader)
	b.await("document.querySelectorAll('#map .ok').length === 2 && !/No quorum/.test(document.body.innerText)")
	assert.Empty(t, b.faults)
}

func TestBrowserShowsShardsWithoutAQuorum(t *testing.T) {
	s := startServers(t, 3)
	b := startBrowser(t)
	b.open("http://"+s.web[0]+"/", 1280, "light")
	b.await(visible + alive)
	s.kill(1)
	s.kill(2)
	b.await(textIs("health", "No quorum") + " && document.querySelectorAll('#map i.leaderless').length === 12")
	assert.Contains(t, b.eval(rowOf(s.addresses[0])+".innerText"), "No quorum for 12 of 12 shards")
	assert.NotContains(t, b.eval(tileText("Keys")), "empty", "only leaders count their keys")
	b.picture("quorum-sharded")
	assert.Empty(t, b.faults)
}

func TestBrowserKeepsOrReportsADeadNodesHistory(t *testing.T) {
	r := startTrio(t)
	// The first node in the legend dies, because the colors of the others could shift into its place.
	victim := slices.Index(r.addresses, slices.Min(r.addresses))
	dead, page := r.addresses[victim], "http://"+r.web[(victim+1)%3]+"/"
	const (
		colors = `[...document.querySelectorAll('#legend em')].map(e =>
			e.textContent.split(' ')[0] + getComputedStyle(e, '::before').backgroundColor).join()`
		areas = "document.querySelectorAll('#calls .area').length"
	)
	b := startBrowser(t)
	b.open(page, 1280, "light")
	b.await(visible + alive)
	sendTraffic(b, r.servers)
	before := b.eval(colors)

	r.kill(victim)
	b.await(textIs("legend", dead+" (down)") + " && " + textIs("attention", "CLUSTER FORGET "+dead))
	assert.Equal(t, before, b.eval(colors))
	assert.EqualValues(t, 3, b.eval(areas), "a page that was open keeps the history")
	b.await(textIs("missing", dead+" since "))
	b.picture("history-kept")

	late := startBrowser(t)
	late.open(page, 1280, "light")
	late.await(visible + textIs("missing", dead+" for the whole period"))
	assert.Equal(t, true, late.eval("document.getElementById('missing').checkVisibility()"))
	assert.Equal(t, before, late.eval(colors))
	assert.EqualValues(t, 2, late.eval(areas))
	late.picture("history")

	r.startNode(victim)
	late.await(alive + " && " + textIs("missing", dead+" before "))
	b.await(alive + " && " + textIs("missing", dead+" from "))
	assert.Equal(t, before, late.eval(colors))
	assert.Empty(t, append(b.faults, late.faults...))
}

func TestBrowserListsTheStateOfEachNode(t *testing.T) {
	r := startTrio(t, "--slowlog-log-slower-than", "0")
	b := startBrowser(t)
	b.open("http://"+r.web[0]+"/", 1280, "light")
	b.await(visible + alive)
	assert.Equal(t, "Node\tRole\tRequests/s\tMemory\tDisk free\tLag\tVersion",
		b.eval("document.querySelector('#map tr').innerText"))
	info := dialBackstage(t, r.addresses[0]).text("INFO", "server")
	release := regexp.MustCompile(`duva_version:([\d.]+)`).FindStringSubmatch(info)[1]
	for _, address := range r.addresses {
		b.await(`/\t[\d.]+ [KM]?B\t[\d.]+ [MGT]B\t0\t` + release + "$/.test(" + rowOf(address) + ".innerText)")
	}
	assert.Regexp(t, `\d\d:\d\d:\d\d on 127\.0\.0\.1:\d+`, b.eval("document.getElementById('slow').innerText"))

	const behind = "Object.assign(nodes[0].info, {duva_version: '1.0.0', catch_up_entries: '25000'}); overview(); "
	assert.Regexp(t, `\s25k\s+1\.0\.0$`, b.eval(behind+rowOf(slices.Min(r.addresses))+".innerText"))
	b.open("http://"+r.web[0]+"/", 390, "light")
	b.await(alive + " && " + whole)
	assert.Empty(t, b.faults)
}
