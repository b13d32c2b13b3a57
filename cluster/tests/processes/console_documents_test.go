//go:build processes && browser

package processes

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBrowserShowsDocumentsFiltersAndIndexes(t *testing.T) {
	s, page := startWithPage(t)
	c := dialBackstage(t, s.addresses[0])
	const ada = `{"name":"<b>Ada</b>","id":9007199254740993,"price":1.10,"tags":["new","vip"],"v":[1,0]}`
	c.do("JSON.SET", "ada", "$", ada)
	c.do("EXPIRE", "ada", "5000")
	c.do("JSON.SET", "large", "$", `{"a \"b\"":[`+strings.Repeat(`"`+strings.Repeat("x", 4000)+`",`, 150)+`{"last":true}]}`)
	c.do("BF.ADD", "seen", "one")
	c.do("SET", "text", "")
	c.do(strings.Fields("FT.CREATE people ON JSON SCHEMA $.tags[*] AS tags TAG $.v AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC COSINE")...)
	b := startBrowser(t)
	b.open("http://"+page+"/#keys", 1280, "light")
	b.await(treeIs("ada", "large", "seen", "text") + " && " + textIs("list", "JSON") + " && " + textIs("list", "bloom"))
	b.await(textIs("indexes", "people"))
	b.allowChanges()

	b.openKey("ada")
	b.await(textIs("value", `"id": 9007199254740993`) + " && " + textIs("value", "<b>Ada</b>"))
	b.picture("document")
	b.click("#actions button", "Edit")
	b.save("Value", "{")
	b.await(textIs("objection", "not valid JSON"))
	b.saved("Value", strings.Replace(ada, "Ada", "Ann", 1))
	assert.Equal(t, strings.Replace(ada, "Ada", "Ann", 1), c.text("JSON.GET", "ada"))
	assert.Positive(t, c.do("TTL", "ada").Int)
	b.click("#actions button", "Edit")
	c.do("JSON.SET", "ada", "$.id", "1")
	b.save("Value", "{}")
	b.await(textIs("objection", "another client modified this value"))
	b.click("#editor button", "Cancel")

	b.openKey("large")
	b.click("#value button", "Open")
	b.await(textIs("place", `$["a \"b\""]`))
	b.click("#pages button", "Next")
	b.await(textIs("place", "from member 101"))
	b.picture("large-document")
	b.eval(`document.querySelector('[aria-label="Open 150"]').click()`)
	b.await(textIs("value", `"last": true`))
	b.click("#actions button", "Edit this part")
	b.saved("Value", "7")
	assert.Equal(t, "[7]", c.text("JSON.GET", "large", "$.*[150]"))

	b.openKey("seen")
	test := func(item, want string) {
		b.fill("#value input", item)
		b.click("#value button", "Test")
		b.await(textIs("value", want))
	}
	test("two", "definitely not added")
	b.click("#actions button", "Add")
	b.saved("Item", "two")
	test("two", "probably added")
	b.picture("filter")

	b.click("#indexes button", "people")
	b.await(textIs("facts", "2 keys · all JSON documents") + " && " + textIs("value", "VECTOR FLAT 2 × FLOAT32 COSINE"))
	b.fill("#value input", "@tags:{vip}")
	b.click("#value button", "Search")
	b.await(textIs("value", "1 key"))
	b.picture("index")
	b.click("#value button", "ada")
	b.await(textIs("value", "Ann"))

	b.fill("[name=type]", "ReJSON-RL")
	b.await(treeIs("ada", "large"))
	b.open("http://"+page+"/#keys", 390, "dark")
	b.click("#indexes button", "people")
	b.await(textIs("value", "2 keys"))
	assert.Equal(t, true, b.eval(whole))
	b.picture("index-390")
	assert.Empty(t, b.faults)
}
