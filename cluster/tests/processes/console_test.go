//go:build processes && browser

package processes

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/evict/hittest"
	"duva/resp/proctest"
)

// startWithPage starts a server that belongs to no cluster. It returns its address for clients, and that of the page.
func startWithPage(t testing.TB, settings ...string) (s *servers, page string) {
	s = startStandalone(t, settings...)
	return s, s.web[0]
}

const visible = "!!document.querySelector('main:not([hidden])') && "

// whole reports whether no part of the page is wider than the window.
const whole = "document.documentElement.scrollWidth <= innerWidth"

func textIs(id, want string) string {
	return fmt.Sprintf("document.getElementById(%q).textContent.includes(%q)", id, want)
}

// TestBrowserKeyboard goes from the login to a value and to a change, with the keyboard alone.
func TestBrowserKeyboard(t *testing.T) {
	s, page := startWithPage(t, "--requirepass", "secret")
	b := startBrowser(t)
	b.open("http://"+page+"/", 1280, "light")
	b.await("document.activeElement.name === 'password'")
	b.press("wrong\r")
	b.await(textIs("refusal", "Wrong user name or password."))
	b.press("secret\r")
	b.await(visible + "!!document.querySelector('#figures svg')")
	b.picture("alone")

	b.press("4")
	b.await("document.activeElement.id === 'command'")
	hostile := `<img src=x onerror=alert(1)>`
	b.press(`SET "` + hostile + `" "\xff\x00<script>"` + "\r")
	b.await("document.getElementById('confirm').open") // the server has refused the change
	b.press("\t\r")
	b.await(textIs("out", "OK"))
	b.press("FLUSHALL\r")
	b.await("document.getElementById('confirm').open")
	b.press(page + "\r")
	b.await("document.querySelectorAll('#out pre').length === 2")
	b.press(`SET "` + hostile + `" "\xff\x00<script>"` + "\r")
	b.await("document.querySelectorAll('#out pre').length === 3")
	b.picture("shell")

	b.press("\x1b2") // leaves the command line
	b.await("!document.getElementById('keys').hidden")
	b.press("/")
	b.await("document.activeElement.name === 'match'")
	b.press("*\r")
	b.await("document.querySelectorAll('#list button').length === 1")
	b.await("(document.querySelector('#list button').focus(), document.activeElement.matches('#list button'))")
	b.press("\r")
	b.await(textIs("key", hostile) + " && " + textIs("value", "ff 00 3c 73 63 72 69 70 74 3e"))
	b.picture("keys")

	assert.Empty(t, b.faults)
	assert.Equal(t, map[string]bool{page: true}, b.hosts, "the page asks nobody else")
	s.end(0, syscall.SIGTERM)
	b.await(textIs("health", "is not responding"))
}

func TestBrowserShellTakesTypedDigitsAsText(t *testing.T) {
	s, page := startWithPage(t)
	_, err := proctest.Ask(s.addresses[0], "SET", "product:1", "lamp")
	require.NoError(t, err)
	b := startBrowser(t)
	const focused = "document.activeElement.id === 'command'"
	replies := 0
	get := func() {
		t.Helper()
		b.press("GET product:1\r")
		require.Equal(t, "#shell", b.eval("location.hash"))
		b.await(fmt.Sprintf("!!document.querySelectorAll('#out pre')[%d]?.textContent.includes('lamp')", replies))
		replies++
	}
	b.open("http://"+page+"/", 1280, "light")
	b.await(visible + "!!document.querySelector('#figures svg')")
	b.click("nav a", "Shell")
	b.await("!document.getElementById('shell').hidden")
	assert.Equal(t, true, b.eval(focused))
	get()

	b.eval("document.getElementById('out').focus()") // as after a click on a reply
	get()

	b.press("\x1b1") // after Escape, a digit is a shortcut again
	b.await("!document.getElementById('overview').hidden")
	b.press("4")
	b.await(focused)
	get()

	b.reload()
	b.await(focused)
	assert.Empty(t, b.faults)
}

func TestBrowserShellKeepsItsDatabaseAndRefusesTransactions(t *testing.T) {
	s, page := startWithPage(t)
	c := newClient(s, 0)
	defer c.close()
	_, _, err := c.ask(s.addresses[0], "SET", "k", "of database 0")
	require.NoError(t, err)
	b := startBrowser(t)
	b.open("http://"+page+"/#shell", 1280, "light")
	b.await(visible + "!!document.querySelector('#figures svg')")
	b.eval("document.getElementById('command').focus()")
	for i, step := range []struct{ line, want string }{
		{"SELECT 3", "OK"}, {"GET k", "(nil)"}, {"SELECT 99", "out of range"}, {"GET k", "(nil)"}, {"select 0", "OK"}, {"GET k", "of database 0"},
		{"MULTI", "connection of its own"}, {"WATCH k", "connection of its own"}, {"AUTH ann secret", "connection of its own"},
	} {
		b.press(step.line + "\r")
		b.await(fmt.Sprintf("!!document.querySelectorAll('#out pre')[%d]?.textContent.includes(%q)", i, step.want))
	}
	assert.Empty(t, b.faults)
}

func TestBrowserHeaderIsCompactOnAPhone(t *testing.T) {
	_, page := startWithPage(t, "--requirepass", "secret")
	b := startBrowser(t)
	b.open("http://"+page+"/", 390, "light")
	b.await("document.activeElement.name === 'password'")
	b.press("secret\r")
	b.await(textIs("health", "Healthy"))
	const inFirstRow = "document.getElementById('logout').offsetTop < document.getElementById('health').offsetTop"
	const compact = inFirstRow + " && document.querySelector('header').offsetHeight <= 110 && " + whole
	assert.Equal(t, true, b.eval(compact))
	b.allowChanges()
	assert.Equal(t, true, b.eval(compact))
	assert.Empty(t, b.faults)
}

// TestBrowserRights logs in as users who may not see everything.
func TestBrowserRights(t *testing.T) {
	s, page := startWithPage(t, "--requirepass", "secret")
	c := newClient(s, 0)
	defer c.close()
	commands := [][]string{{"AUTH", "secret"}, {"XADD", "app:stream", "1-1", "<b>", "v"}, {"XGROUP", "CREATE", "app:stream", "mail", "0"}, {"SET", "other", "secret value"}}
	commands = append(commands, strings.Fields("ACL SETUSER app on >s3cret ~app:* +@all -@dangerous"),
		strings.Fields("ACL SETUSER viewer on >s3cret %R~* +@read +info +health +command +cluster|nodes +cluster|members +client|list +client|id +slowlog|get +hotkeys|get"))
	for _, command := range commands {
		v, _, err := c.ask(s.addresses[0], command...)
		require.NoError(t, err)
		require.Empty(t, v.Err(), command)
	}
	b := startBrowser(t)
	login := func(user string) {
		b.open("http://"+page+"/", 1280, "light")
		b.await("document.activeElement.name === 'password'")
		b.eval("document.getElementById('enter').elements.user.value = '" + user + "'")
		b.press("s3cret\r")
	}

	login("app")
	b.await("!document.getElementById('keys').hidden && " + textIs("health", "The server is up"))
	b.press("/*\r")
	b.await("document.querySelectorAll('#list button').length === 2 && " + textIs("list", "no access"))
	b.eval("[...document.querySelectorAll('#list button')].find(e => e.textContent === 'app:stream').click()")
	b.await(textIs("value", "<b>: v") + " && " + textIs("facts", "group mail: 0 pending, 1 unread"))
	b.picture("stream")
	b.eval("[...document.querySelectorAll('#list button')].find(e => e.textContent === 'other').click()")
	b.await(textIs("facts", "NOPERM"))
	b.press("\x1b1")
	b.await("!document.getElementById('overview').hidden && " + textIs("blind", "'health|findings'"))
	b.picture("blind")
	b.eval("document.getElementById('logout').click()")

	login("viewer")
	b.await(visible + "!!document.querySelector('#figures svg')")
	b.eval("document.getElementById('survey').click()")
	b.await(textIs("big", "app:stream"))
	b.await(textIs("withheld", "+memory|curve") + " && " + textIs("withheld", "+memory|prefixes"))
	for i, id := range []string{"overview", "keys", "clients", "shell"} {
		b.press(strconv.Itoa(i + 1))
		b.await("!document.getElementById('" + id + "').hidden && !" + textIs("count", "NOPERM"))
	}
	b.await(textIs("count", "1 client"))
	assert.NotContains(t, b.eval("document.body.textContent"), "NOPERM")
	assert.Empty(t, b.faults)
}

// alive reports whether the map shows three nodes that answer.
const alive = "document.querySelectorAll('#map .ok').length === 3"

// TestBrowserCluster looks at a cluster of which a member dies and returns.
func TestBrowserCluster(t *testing.T) {
	s := startServers(t, 3)
	b := startBrowser(t)
	b.open("http://"+s.web[0]+"/", 1280, "dark")
	b.await(visible + alive)
	b.await("document.querySelectorAll('#map i.leader').length === 12")
	b.picture("cluster")
	checkKeysOfAllNodes(b, s.addresses[0])
	checkCommandsOfOneNode(b, s.addresses)

	for _, address := range s.addresses { // one of them leads the key
		conn, err := proctest.Dial("tcp", address)
		require.NoError(t, err)
		require.NoError(t, conn.Send([]string{"CONFIG", "SET", "reads", "local"}, []string{"GET", "k"}))
		defer conn.Close()
	}
	b.eval("location.hash = 'overview'")
	b.await(textIs("figures", "served without another node"))

	// Only the node that dies gets requests, so the peak in the chart is its own.
	busy, err := proctest.Dial("tcp", s.addresses[2])
	require.NoError(t, err)
	const pings, peakShown = 4000, "[...document.querySelectorAll('#calls text.y')].some(e => e.textContent.endsWith('k'))"
	b.eval("location.hash = 'overview'")
	s.await(func() bool {
		require.NoError(t, busy.Send(slices.Repeat([][]string{{"PING"}}, pings)...))
		for range pings {
			_, err := busy.Receive()
			require.NoError(t, err)
		}
		return b.eval(peakShown) == true
	}, "the chart does not show the requests")
	s.kill(2)
	b.await(textIs("attention", "is not responding") + " && " + textIs("map", "Not responding"))
	b.await("document.querySelectorAll('#map i.leader').length === 12") // the others have taken over
	b.await(textIs("attention", "On "+min(s.addresses[0], s.addresses[1])+", "+max(s.addresses[0], s.addresses[1])+
		": Node "+s.addresses[2]))
	pastShown := textIs("legend", s.addresses[2]+" (down)") + " && " + peakShown + " && document.querySelectorAll('#calls text.x').length > 1"
	b.await(pastShown)
	b.picture("dead")
	b.reload()
	b.await(pastShown)
	for _, view := range []string{"overview", "keys", "clients", "shell"} {
		for _, width := range []int{390, 1280} {
			b.open("http://"+s.web[0]+"/#"+view, width, "light")
			b.await("!document.getElementById('" + view + "').hidden && " + textIs("health", "▲"))
			assert.Equal(t, true, b.eval(whole), "%s at %d", view, width)
			b.picture(fmt.Sprintf("%s-%d", view, width))
		}
	}
	s.start(2)
	b.open("http://"+s.web[0]+"/", 1280, "light")
	b.await(alive)
	assert.Empty(t, b.faults)
}

func TestBrowserDrawsTheMemoryCurve(t *testing.T) {
	s, page := startWithPage(t, "--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lhd")
	b := startBrowser(t)
	b.open("http://"+page+"/", 1280, "light")
	b.await(visible + "!!document.querySelector('#figures svg') && " + textIs("curve", "needs more reads"))

	w := hittest.Seeded(1, 30_000, 2000, 2000)[0]
	replayReads(t, s.addresses[0], w.Keys, w.Sizes)
	b.await(textIs("curve", "% with 4.0 MB") + " && " + textIs("curve", "current") + " && " + textIs("curve", "16 MB"))
	b.eval("document.getElementById('curve').scrollIntoView()")
	b.picture("curve")

	const partial = `nodes[0].curve = [[2 << 20, .5], [4 << 20, .6], [8 << 20, .7]];
		memoryCurve();
		document.getElementById('curve').innerText`
	assert.Regexp(t, `(?s)No estimate below 2\.0 MB.*No estimate above 8\.0 MB`, b.eval(partial))
	assert.Empty(t, b.faults)
}

func TestBrowserListsThePrefixes(t *testing.T) {
	s, page := startWithPage(t, "--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lhd")
	w := hittest.Seeded(1, 10_000, 2000, 2000)[0]
	replayReads(t, s.addresses[0], w.Keys, w.Sizes)
	b := startBrowser(t)
	b.open("http://"+page+"/", 1280, "light")
	b.await(textIs("prefixes", "allkeys-lhd") + " && " + textIs("prefixes", "k evicted"))
	b.await(textIs("prefixes", " MB") + " && " + textIs("prefixes", "%"))
	b.eval("document.getElementById('prefixes').scrollIntoView()")
	b.picture("prefixes")
	assert.Empty(t, b.faults)
}

func TestBrowserShowsTheGainOfCompression(t *testing.T) {
	s, page := startWithPage(t, "--compression", "yes")
	w := hittest.Seeded(1, 10_000, 2000, 2000)[0]
	replayReads(t, s.addresses[0], w.Keys, w.Sizes)
	b := startBrowser(t)
	b.open("http://"+page+"/", 1280, "light")
	b.await(textIs("figures", "compressed ") + " && " + textIs("prefixes", " uncompressed)"))
	assert.Regexp(t, `compressed \d+\.\d×`, b.eval(tileText("Memory")))
	b.open("http://"+page+"/", 390, "light")
	b.await(textIs("prefixes", " uncompressed)") + " && " + whole)
	b.await(fitsWindow("#prefixes"))
	b.eval("document.getElementById('prefixes').scrollIntoView({block: 'center'})")
	b.picture("prefixes-390")
	assert.Equal(t, true, b.eval("document.querySelector('#prefixes td').clientWidth > 140"), "room for a prefix")
	assert.Empty(t, b.faults)
}
