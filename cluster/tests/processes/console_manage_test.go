//go:build processes && browser

package processes

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// keyIs reports whether this key is open.
func keyIs(name string) string {
	return fmt.Sprintf("%s && document.getElementById('key').textContent === %q", keyIsShown, name)
}

// find searches for keys, and waits until the search has ended or paused.
func (b *browser) find(query string) {
	b.t.Helper()
	b.fill("#find input", query)
	b.await(fmt.Sprintf("search?.query === %q && !search.busy", query))
}

func TestBrowserManagesKeys(t *testing.T) {
	s, page := startWithPage(t, "--requirepass", "secret")
	c := dialBackstage(t, s.addresses[0])
	c.do("AUTH", "secret")
	manageKeys(t, c, page)
}

func TestBrowserManagesKeysOfAllShards(t *testing.T) {
	s := startServers(t, 3)
	c := dialBackstage(t, s.addresses[1]) // the node of the page keeps redirecting its clients
	c.do("CONFIG", "SET", "redirect", "forward")
	manageKeys(t, c, s.web[0])
}

// manageKeys creates, renames, copies and deletes keys of database 3, as a user who may use only some keys.
func manageKeys(t *testing.T, c backstage, page string) {
	c.do(strings.Fields("ACL SETUSER app on >s3cret ~app:* +@all")...)
	c.do("SET", "app:bulk:0", "of database 0")
	c.do("SELECT", "3")
	many := []string{"MSET", "app:taken", "v", "other:bulk:1", "", "other:bulk:2", ""}
	for i := range 2500 {
		many = append(many, "app:bulk:"+strconv.Itoa(i), "")
	}
	c.do(many...)
	b := startBrowser(t)
	b.open("http://"+page+"/#keys", 1280, "light")
	b.await("typeof post === 'function'")
	b.eval("void post('login', {user: 'app', password: 's3cret'}).then(startOver)")
	b.await("owner === 'app' && !forgetting")
	b.await("!!document.querySelector('[name=db] [value=\"3\"]')")
	b.fill("[name=db]", "3")
	b.await("search?.db === 3")
	b.allowChanges()

	b.click("#create", "New key")
	b.fill("#editor select", "hash")
	b.save("Name", "app:taken", "Field", "f", "Value", "v", "Time", "1h")
	b.await(textIs("objection", "already exists"))
	b.picture("new-key")
	b.save("Name", "foreign")
	b.await(textIs("objection", "NOPERM"))
	b.save("Name", "app:new")
	b.await(keyIs("app:new"))
	deadline := c.do("PEXPIRETIME", "app:new").Int
	assert.Positive(t, deadline)

	b.click("#rename", "Rename")
	b.fill("#editor[open] textarea", "app:taken")
	b.press("\r")
	b.await(textIs("objection", "exists already"))
	b.save("New name", "foreign")
	b.await(textIs("objection", "NOPERM"))
	b.click("#editor button", "Cancel")
	old := "app:new"
	for _, name := range []string{"app:a", "app:b", "app:c", "app:{x}1", "app:{x}2"} { // at several nodes
		b.click("#rename", "Rename")
		b.save("New name", name)
		b.await(keyIs(name))
		assert.Zero(t, c.do("EXISTS", old).Int)
		old = name
	}
	for _, to := range [][2]string{{"app:copy", "3"}, {"app:copy", "4"}, {"app:far", "5"}} {
		b.click("#copy", "Copy")
		b.save("Name", to[0], "Database", to[1])
		b.await(keyIs(to[0]) + " && item.db === " + to[1])
		c.do("SELECT", to[1])
		assert.Equal(t, "v", c.text("HGET", to[0], "f"))
		assert.Equal(t, deadline, c.do("PEXPIRETIME", to[0]).Int)
	}
	c.do("SELECT", "3")

	b.fill("[name=db]", "3")
	b.choosePattern("#find", true)
	b.find("*:bulk:*")
	b.click("#purge", "Delete all")
	b.await(textIs("confirm", "All keys in database 3 that match *:bulk:* will be permanently deleted"))
	b.picture("delete-all")
	b.click("#confirm button", "Cancel")
	assert.EqualValues(t, 2505, c.do("DBSIZE").Int)
	b.click("#purge", "Delete all")
	b.click("#confirm button", "Delete all")
	b.await(textIs("purged", "Deleted 2,500 keys, but not all.\n2 keys could not be deleted: NOPERM"))
	b.await(textIs("found", "2 keys"))
	b.picture("deleted")
	b.choosePattern("#find", false)
	b.find("TAKEN")
	b.click("#purge", "Delete all")
	b.click("#confirm button", "Delete all")
	b.await(textIs("purged", "Deleted 1 key."))
	assert.ElementsMatch(t, []string{"app:{x}2", "app:copy", "other:bulk:1", "other:bulk:2"}, textsOf(c.do("KEYS", "*")))
	b.find("")
	b.click("#purge", "Delete all")
	b.await("document.querySelector('#confirm[open] .main')?.disabled === true") // until the name of the server is typed
	c.do("SELECT", "0")
	assert.Equal(t, "of database 0", c.text("GET", "app:bulk:0"))
	assert.Empty(t, b.faults)
}

// columnIs reports whether a column of the open key has exactly these texts.
func columnIs(column int, texts ...string) string {
	return fmt.Sprintf("[...document.querySelectorAll('#value td:nth-child(%d)')].map(e => e.textContent).join(' ') === %q", column, strings.Join(texts, " "))
}

func TestBrowserSearchesWithinValues(t *testing.T) {
	s, page := startWithPage(t)
	c := dialBackstage(t, s.addresses[0])
	c.do("SELECT", "2")
	hash, set, list, zset := []string{"HSET", "hash"}, []string{"SADD", "set"}, []string{"RPUSH", "list"}, []string{"ZADD", "zset"}
	for i := range 3000 {
		n := strconv.Itoa(i)
		hash, set, list, zset = append(hash, "f"+n, "v"+n), append(set, "m"+n), append(list, "e"+n), append(zset, n, "m"+n)
	}
	for _, command := range [][]string{append(hash, "last", "a Needle"), append(set, "a Needle"), append(list, "a Needle"), append(zset, "1e6", "a Needle")} {
		c.do(command...)
	}
	for i := range 150 {
		c.do("XADD", "stream", "1700000000000-"+strconv.Itoa(i), "n", strconv.Itoa(i))
	}
	c.do("XGROUP", "CREATE", "stream", "mail", "0")
	c.do("XREADGROUP", "GROUP", "mail", "ann", "COUNT", "2", "STREAMS", "stream", ">")
	b := startBrowser(t)
	b.open("http://"+page+"/#keys", 1280, "light")
	for key, column := range map[string]int{"hash": 2, "set": 1, "list": 2, "zset": 2} {
		b.openKey(key)
		b.fill("#within input", "nEEDL")
		b.await(columnIs(column, "a Needle"))
	}
	b.fill("#within input", "none")
	b.await("/^No \\w+ found.$/.test(document.getElementById('value').textContent)")
	b.openKey("hash")
	b.choosePattern("#within", true)
	b.fill("#within input", "*2999")
	b.await(columnIs(2, "v2999"))
	b.openKey("list")
	b.fill("#within input", "e*9?[8-7]")
	b.await(textIs("value", "e907") + " && !" + textIs("value", "e909"))
	b.choosePattern("#within", false)
	b.fill("#within input", "e2999")
	b.await(columnIs(1, "2999"))
	b.allowChanges()
	b.click("#value button", "Edit element 2999")
	b.saved("Element", "e2999 edited")
	b.await(columnIs(2, "e2999 edited"))
	b.picture("within")

	const first = "document.querySelector('#value td')?.textContent === "
	b.openKey("stream")
	b.await(first + "'1700000000000-149' && " + textIs("value", "2023-11-1"))
	b.picture("newest")
	b.click("#rest", "Next")
	b.await(first + "'1700000000000-49'")
	b.click("#form button", "Oldest")
	b.await(first + "'1700000000000-0'")
	b.fill("#within input", "n: 149")
	b.await(columnIs(3, "n: 149"))
	b.fill("#within input", "")
	b.click("#form button", "Pending in mail")
	b.await(columnIs(3, "ann", "ann"))
	b.picture("pending")
	b.do("Emulation.setDeviceMetricsOverride", map[string]any{"width": 390, "height": 900, "deviceScaleFactor": 1, "mobile": true})
	assert.Equal(t, true, b.eval("document.documentElement.scrollWidth <= 390"))
	b.eval("document.getElementById('item').scrollIntoView()")
	b.picture("pending-390")
	assert.Empty(t, b.faults)
}
