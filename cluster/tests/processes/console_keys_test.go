//go:build processes && browser

package processes

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

// backstage sends commands to the server behind a page.
type backstage struct {
	t    testing.TB
	conn *proctest.Client
}

func dialBackstage(t testing.TB, address string) backstage {
	conn, err := proctest.Dial("tcp", address)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return backstage{t, conn}
}

func (s backstage) do(args ...string) resp.Value {
	s.t.Helper()
	v, err := s.conn.Do(args...)
	require.NoError(s.t, err)
	require.Empty(s.t, v.Err(), args[0])
	return v
}

func (s backstage) text(args ...string) string { return string(s.do(args...).Text) }

// treeIs reports whether the tree has exactly these rows.
func treeIs(rows ...string) string {
	return fmt.Sprintf("[...document.querySelectorAll('#list li > :first-child')].map(e => e.textContent).join(' ') === %q", strings.Join(rows, " "))
}

// keyIsShown reports whether the page has no question, and shows the open key as it is.
const keyIsShown = "!document.querySelector('dialog[open]') && document.getElementById('item').ariaBusy === 'false'"

func (b *browser) openKey(name string) {
	b.t.Helper()
	b.click("#list button", name)
	b.await(keyIsShown)
}

// save fills in the inputs of the editor, by their labels, and saves them.
func (b *browser) save(labelsAndTexts ...string) {
	b.t.Helper()
	for i := 0; i < len(labelsAndTexts); i += 2 {
		b.fill(fmt.Sprintf("#editor [aria-label^=%q]", labelsAndTexts[i]), labelsAndTexts[i+1])
	}
	b.click("#editor button", "Save")
}

// saved is save for a change that succeeds.
func (b *browser) saved(labelsAndTexts ...string) {
	b.t.Helper()
	b.save(labelsAndTexts...)
	b.await(keyIsShown)
}

// draftIs reports whether the editor offers this text.
func draftIs(text string) string {
	return fmt.Sprintf("document.querySelector('#editor[open] textarea')?.value === %q", text)
}

func (b *browser) allowChanges() {
	b.t.Helper()
	b.click("#lock[aria-checked=true]", "Read only")
	b.click("#confirm button", "Allow changes")
	b.await("document.getElementById('lock').ariaChecked === 'false' && " + textIs("lock", "off for 10 min"))
}

func TestBrowserFindsKeys(t *testing.T) {
	s, page := startWithPage(t)
	c := dialBackstage(t, s.addresses[0])
	b := startBrowser(t)
	b.open("http://"+page+"/#keys", 1280, "light")
	b.await(textIs("found", "The server has no keys."))
	assert.Regexp(t, `^Duva \d+\.\d+`, b.eval("document.getElementById('brand').textContent"))

	c.do("MSET", "user:10:name", "", "user:9:name", "", "user:9:Mail", "", "b\xffin[0]", "", "", "")
	c.do("SELECT", "3")
	many := []string{"MSET", "needle", "of database 3"}
	for i := range 30_000 {
		many = append(many, "hay:"+strconv.Itoa(i), "")
	}
	c.do(many...)
	b.click("#find button", "Find")
	b.await(treeIs("user:", "9:", "Mail", "name", "10:name", "(empty)", `b\xffin[0]`))
	b.click("#list button", "user:")
	b.await(treeIs("user:", "(empty)", `b\xffin[0]`))
	for query, rows := range map[string][]string{"mAIL": {"user:9:Mail"}, "in[": {`b\xffin[0]`}, "nothing": nil} {
		b.fill("#find input", query)
		b.await(treeIs(rows...))
	}
	b.choosePattern("#find", true)
	for query, rows := range map[string][]string{`*\xffin\[*`: {`b\xffin[0]`}, "user:??:*": {"user:10:name"}} {
		b.fill("#find input", query)
		b.await(treeIs(rows...))
	}

	b.choosePattern("#find", false)
	b.fill("#find input", "")
	b.reload()
	b.await("document.querySelector('[name=db]').length === 2")
	b.fill("[name=db]", "3")
	b.await(textIs("found", " of 30k keys") + " && !document.getElementById('more').hidden && " + textIs("list", "hay:"))
	assert.Less(t, b.eval("search.keys.size"), 10_000.0, "the first view does not read all keys")
	b.fill("#find input", "eedl")
	b.openKey("needle")
	b.await(textIs("value", "of database 3"))

	const tile = "[...document.querySelectorAll('#figures div')].find(d => d.firstChild.textContent === 'Keys').children[1].textContent"
	b.await(tile + " === '30k'")
	c.do("FLUSHALL")
	b.eval("location.hash = 'overview'")
	b.await(tile + " === '0'")
	assert.Empty(t, b.faults)
}

func TestBrowserEditsKeepBytesAndTTLs(t *testing.T) {
	s, page := startWithPage(t)
	c := dialBackstage(t, s.addresses[0])
	const deadline, binary = 4_000_000_000, "a\r\n\xff\\x41é\ufeff"
	long := strings.Repeat("0123456789abcdef", 1<<17)
	for _, command := range [][]string{
		{"SET", "json", `{"id":1234567890123456789,"2":19.90,"1":[],"s":"a, \"b\""}`}, {"SET", "b\xff", binary}, {"SET", "long", long},
		{"HSET", "hash", "f\xfe", "old", "large", long}, {"RPUSH", "list", "same", "other", "same", long}, {"SADD", "set", "only"}, {"ZADD", "zset", "1.5", "m"},
		{"XADD", "stream", "1-1", "f", "v"},
	} {
		c.do(command...)
		c.do("EXPIREAT", command[1], strconv.Itoa(deadline))
	}
	b := startBrowser(t)
	b.open("http://"+page+"/#keys", 1280, "light")

	b.openKey("json")
	shown := "{\n  \"id\": 1234567890123456789,\n  \"2\": 19.90,\n  \"1\": [],\n  \"s\": \"a, \\\"b\\\"\"\n}"
	b.await(textIs("value", shown))
	b.click("#change", "Edit")
	b.click("#confirm button", "Allow changes")
	b.await(draftIs(shown))
	b.picture("editor")
	b.saved("Value", strings.Replace(shown, "[]", "[ 1e2 ]", 1))
	assert.Equal(t, `{"id":1234567890123456789,"2":19.90,"1":[1e2],"s":"a, \"b\""}`, c.text("GET", "json"))

	b.openKey(`b\xff`)
	b.click("#change", "Edit")
	escaped := `a\r` + "\n" + `\xff\\x41é\ufeff`
	b.await(draftIs(escaped))
	b.saved("Value", escaped+`\x00`)
	assert.Equal(t, binary+"\x00", c.text("GETRANGE", "b\xff", "0", "-1"))
	c.do("APPEND", "b\xff", "!")
	b.click("#change", "Edit")
	b.save("Value", "too late")
	b.await(textIs("objection", "another client modified this value"))
	b.click("#editor button", "Cancel")
	assert.Equal(t, binary+"\x00!", c.text("GET", "b\xff"))

	b.openKey("long")
	b.click("#rest", "Next")
	b.await(textIs("place", "bytes 65,536 to 131,071"))
	b.click("#change", "Edit this part")
	b.save("Value", "short")
	b.await(textIs("objection", "length must stay the same"))
	b.saved("Value", "X"+long[1:1<<16])
	assert.True(t, long[:1<<16]+"X"+long[1<<16+1:] == c.text("GET", "long"))

	c.do("HEXPIREAT", "hash", strconv.Itoa(deadline), "FIELDS", "1", "f\xfe")
	b.openKey("hash")
	b.await(textIs("value", "2.0 MB, too large") + " && !!document.querySelector('#value small[title^=expires]')")
	b.click("#value button", `Edit field f\xfe`)
	b.saved("Value", "new")
	assert.Equal(t, "new", c.text("HGET", "hash", "f\xfe"))
	assert.EqualValues(t, deadline, c.do("HEXPIRETIME", "hash", "FIELDS", "1", "f\xfe").List[0].Int)
	b.click("#change", "Add")
	b.save("Field", "large", "Value", "v")
	b.await(textIs("objection", "this field already exists"))
	b.saved("Field", "small")
	b.click("#value button", "Edit field small")
	b.await(draftIs("v"))
	b.saved("Value", "w")
	assert.Equal(t, "w", c.text("HGET", "hash", "small"))

	b.openKey("list")
	b.await(textIs("value", "2.0 MB, too large"))
	c.do("LSET", "list", "3", "last")
	b.click("#value button", "Delete element 2")
	b.click("#confirm button", "Delete")
	b.await(textIs("facts", "3 elements") + " && " + keyIsShown)
	b.click("#value button", "Edit element 1")
	b.saved("Element", "new")
	assert.Equal(t, []string{"same", "new", "last"}, textsOf(c.do("LRANGE", "list", "0", "-1")))

	b.openKey("set")
	b.click("#value button", "Edit member only")
	b.saved("Member", "new")
	assert.Equal(t, []string{"new"}, textsOf(c.do("SMEMBERS", "set")))

	b.openKey("zset")
	b.click("#value button", "Edit member m")
	b.save("Score", "many", "Member", "new")
	b.await(textIs("objection", "must be a number"))
	b.saved("Score", "-inf")
	assert.Equal(t, []string{"new", "-inf"}, textsOf(c.do("ZRANGE", "zset", "0", "-1", "WITHSCORES")))

	b.openKey("stream")
	b.click("#value button", "Delete entry 1-1")
	b.click("#confirm button", "Delete")
	b.await(textIs("facts", "0 entries") + " && " + keyIsShown)
	for _, key := range []string{"json", "b\xff", "long", "hash", "list", "set", "zset", "stream"} {
		assert.EqualValues(t, deadline, c.do("EXPIRETIME", key).Int, key)
	}

	b.click("#expire", "TTL")
	b.save("Time", "0")
	b.await(textIs("objection", "at least one second"))
	b.saved("Time", "1d 12h")
	assert.InDelta(t, 36*3600, c.do("TTL", "stream").Int, 600)
	b.click("#expire", "TTL")
	b.saved("Time", "none")
	assert.EqualValues(t, -1, c.do("TTL", "stream").Int)
	b.click("#delete", "Delete")
	b.click("#confirm button", "Delete")
	b.await(textIs("facts", "does not exist") + " && !" + textIs("list", "stream"))
	assert.Zero(t, c.do("EXISTS", "stream").Int)

	b.openKey("set")
	c.do("DEL", "set")
	b.click("#change", "Add")
	b.save("Member", "late")
	b.await(textIs("objection", "the key expired"))
	assert.Zero(t, c.do("EXISTS", "set").Int, "a key that is gone does not return without its TTL")
	b.click("#editor button", "Cancel")

	c.do("CONFIG", "SET", "http-console", "readonly")
	b.click("#reload", "Reload")
	b.openKey("hash")
	assert.Equal(t, false, b.eval("[...document.querySelectorAll('.changes')].some(e => e.checkVisibility())"))
	assert.Empty(t, b.faults)
}

// TestBrowserReplicated uses the page of a follower.
func TestBrowserReplicated(t *testing.T) {
	r := startTrio(t)
	_, followers := r.roles()
	b := startBrowser(t)
	b.open("http://"+r.web[followers[0]]+"/", 1280, "light")
	b.await(visible + alive)
	checkKeysOfAllNodes(b, r.addresses[0])
	b.eval("location.hash = 'shell'")
	b.fill("#command", "config get save")
	b.await("document.getElementById('scope').checkVisibility()")
	b.fill("#command", "FLUSHALL")
	b.await("document.getElementById('scope').hidden")
	assert.Empty(t, b.faults)
}

// checkKeysOfAllNodes lists and edits keys of database 5 that belong to all nodes of a cluster. It leaves the page unlocked.
func checkKeysOfAllNodes(b *browser, address string) {
	c := dialBackstage(b.t, address)
	c.do("CONFIG", "SET", "redirect", "forward")
	c.do("FLUSHALL")
	c.do("SELECT", "5")
	keys := strings.Fields("a b c d e f g h i j k l")
	for _, key := range keys {
		c.do("SADD", key, "old")
		c.do("EXPIRE", key, "5000")
	}
	b.eval("location.hash = 'keys'")
	b.await("!!document.querySelector('[name=db] [value=\"5\"]')")
	b.fill("[name=db]", "5")
	b.await(treeIs(keys...))
	b.allowChanges()
	for _, key := range keys[:4] {
		b.openKey(key)
		b.click("#value button", "Edit member old")
		b.saved("Member", "new")
		assert.Equal(b.t, []string{"new"}, textsOf(c.do("SMEMBERS", key)))
		assert.Positive(b.t, c.do("TTL", key).Int)
	}
	c.do("CONFIG", "SET", "redirect", "moved")
}

// checkCommandsOfOneNode uses the shell of a sharded cluster, which is unlocked.
func checkCommandsOfOneNode(b *browser, addresses []string) {
	b.eval("location.hash = 'shell'")
	b.fill("#command", "GET a")
	b.await("document.getElementById('scope').hidden")
	b.fill("#command", "flushall")
	b.await("document.getElementById('scope').checkVisibility()")
	b.eval("document.getElementById('line').requestSubmit()")
	b.await("document.getElementById('confirm').open && " + textIs("confirm", "applies only to node "+addresses[0]))
	b.click("#confirm button", "Cancel")
	b.await(textIs("out", "CONFIRM"))

	b.fill("#command", "CONFIG SET slowlog-max-len 77")
	b.fill("#on", "*")
	b.picture("one-node")
	b.eval("document.getElementById('line').requestSubmit()")
	b.await("document.querySelectorAll('#out pre').length === 4")
	b.eval("location.hash = 'overview'")
	b.await(`[...document.querySelectorAll('#events .words')].some(e => /^On .*slowlog-max-len/.test(e.textContent))`)
	for _, address := range addresses {
		assert.Equal(b.t, []string{"slowlog-max-len", "77"}, textsOf(dialBackstage(b.t, address).do("CONFIG", "GET", "slowlog-max-len")))
	}
}
