//go:build processes && browser

package processes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// check runs a subtest in a new page of this browser, which is cheaper than starting another one.
func (b *browser) check(name, url string, width int, f func(t *testing.T)) {
	parent := b.t.(*testing.T)
	parent.Run(name, func(t *testing.T) {
		b.t, b.faults = t, nil
		defer func() { b.t = parent }()
		b.do("Page.navigate", map[string]any{"url": "about:blank"})
		b.await("location.href === 'about:blank'")
		b.do("Network.clearBrowserCookies", nil)
		origin, _, _ := strings.Cut(url, "/#")
		b.open(origin+"/healthz", width, "light")
		b.await("location.pathname === '/healthz' && (sessionStorage.clear(), true)")
		b.open(url, width, "light")
		b.await("typeof show === 'function'")
		f(t)
		for _, fault := range b.faults {
			assert.Contains(t, fault, `"source":"network"`, "only requests may fail")
		}
	})
}

// logIn fills in the login form as soon as the page shows it.
func (b *browser) logIn(user, password string) {
	b.t.Helper()
	b.fill("#enter [name=user]", user)
	b.fill("#enter [name=password]", password)
	b.click("#enter button", "Log in")
	b.await("document.getElementById('login').hidden && nodes.some(n => n.alive)")
}

// command runs a line in the shell, and returns the text of the reply.
func (b *browser) command(line string) string {
	b.t.Helper()
	b.eval("location.hash = 'shell'; document.getElementById('out').replaceChildren()")
	b.fill("#command", line)
	b.eval("document.getElementById('line').requestSubmit()")
	b.await("!!document.querySelector('#out pre')")
	return b.eval("document.querySelector('#out pre').textContent").(string)
}

// choosePattern sets the checkbox of a search form.
func (b *browser) choosePattern(form string, on bool) {
	b.t.Helper()
	b.await(fmt.Sprintf("(e => (e.checked === %t || e.click(), true))(document.querySelector('%s [name=glob]'))",
		on, form))
}

func TestBrowserShowsAndChangesTheRightData(t *testing.T) {
	s, page := startWithPage(t, "--requirepass", "secret")
	c := dialBackstage(t, s.addresses[0])
	c.do("AUTH", "secret")
	c.do(strings.Fields("ACL SETUSER app on >s3cret ~app:* +@all")...)
	b := startBrowser(t)
	check := func(name string, commands [][]string, f func(t *testing.T)) {
		c.do("FLUSHALL")
		c.do("SELECT", "0")
		for _, command := range commands {
			c.do(command...)
		}
		b.check(name, "http://"+page+"/#keys", 1280, func(t *testing.T) {
			b.logIn("default", "secret")
			f(t)
		})
	}

	twoDatabases := [][]string{{"SET", "k", "zero"}, {"SELECT", "1"}, {"SET", "k", "one"}}
	check("the open key is in the selected database", twoDatabases, func(t *testing.T) {
		b.allowChanges()
		b.openKey("k")
		b.fill("[name=db]", "1")
		b.await(textIs("key", "No key selected") + " && document.getElementById('actions').hidden && search.db === 1")
		b.openKey("k")
		b.click("#copy", "Copy")
		b.await(textIs("subject", "k in database 1"))
		b.save("Database", "2")
		b.await(keyIsShown + " && document.querySelector('[name=db]').value === '2' && search.db === 2")
		b.click("#change", "Edit")
		b.await(textIs("subject", "k in database 2"))
		b.saved("Value", "two")
		assert.Equal(t, "one", c.text("GET", "k"))
	})

	const report = "saved in\nC:\\reports\\new"
	texts := [][]string{{"MSET", "report", report, "crlf", "a\r\nb\n"}, {"RPUSH", "list", "OK"}}
	check("the shell shows the stored text", texts, func(t *testing.T) {
		assert.Equal(t, report, b.command("GET report"))
		assert.Equal(t, `a\r`+"\n"+`b\n`, b.command("GET crlf"))
		assert.Equal(t, `1) "OK"`, b.command("LRANGE list 0 -1"))
		assert.Regexp(t, `^# Server\nredis_version:[\d.]+\n`, b.command("INFO server"))
	})

	check("the shell refuses a line that it would alter", nil, func(t *testing.T) {
		b.allowChanges()
		assert.Equal(t, "OK", b.command("SET\tk\t"+`'{"a":1}'`))
		for _, line := range []string{`SET k {"a":2}`, `SET k "{"a":2}"`, `SET k 'it''s'`} {
			b.fill("#command", line)
			b.press("\r")
			b.await(textIs("hint", "quotation mark"))
		}
		assert.Equal(t, `{"a":1}`, c.text("GET", "k"))

		const paste = `(data => (data.setData('text/plain', %q), document.getElementById('command').dispatchEvent(
			new ClipboardEvent('paste', {clipboardData: data, cancelable: true}))))(new DataTransfer())`
		assert.Equal(t, true, b.eval(fmt.Sprintf(paste, "GET k\r\n")))
		assert.Equal(t, false, b.eval(fmt.Sprintf(paste, "DEL old\nGET k")), "as one line, it would delete k")
		b.await(textIs("hint", "one line"))
	})
	check("the shell runs its commands in order", twoDatabases, func(t *testing.T) {
		b.command("PING")
		b.eval(`for (const line of ['SELECT 1', 'GET k']) {
			document.getElementById('command').value = line;
			document.getElementById('line').requestSubmit();
		}`)
		b.await("document.querySelectorAll('#out pre').length === 3")
		assert.Equal(t, []any{"> PING", "PONG", "> SELECT 1", "OK", "[1]> GET k", `"one"`},
			b.eval("[...document.querySelectorAll('#out :is(p, pre)')].map(e => e.textContent)"))
	})

	alike := [][]string{{"HSET", "a\n", `b\t`, "\xff", "b\t", `\xff`}, {"SET", `a\n`, `\x00` + "\x01"},
		{"XADD", "s", "1", " f", `\n`}, {"JSON.SET", "j", "$", `{"m\n": "` + strings.Repeat("x", 300<<10) + `"}`}}
	check("an escape differs from the same characters in the data", alike, func(t *testing.T) {
		awaitMarked := func(selector, want string) {
			t.Helper()
			b.await(fmt.Sprintf(`[...document.querySelectorAll(%q)].map(e => e.innerHTML).join(' ')
				.replace(/<mark[^>]*>(.*?)<.mark>/g, '[$1]') === %q`, selector, want))
		}
		awaitMarked("#list [value^='key a']", `a[\n] a\n`)
		b.eval(`open('a\n', 0)`)
		awaitMarked("#key, #value td:not(:last-child)", `a[\n] b\t [\xff] b[\t] \xff`)
		b.eval(`open('a\\n', 0)`)
		awaitMarked("#key, #value pre", `a\n \x00[\x01]`)
		b.openKey("s")
		awaitMarked("#value td:nth-child(3)", `[\x20]f: \n`)
		b.openKey("j")
		awaitMarked("#value td:first-child", `m[\n]`)
		b.command(`GET a\n`)
		awaitMarked("#out pre", `"\x00[\x01]"`)
	})

	check("a client that has inherited an ID stays connected", nil, func(t *testing.T) {
		b.allowChanges()
		b.eval("location.hash = 'clients'")
		b.await("people.length === 1")
		// This is the row of a client that had the same ID before the server restarted.
		b.eval("void (window.killed = kill({...people[0], addr: '127.0.0.1:1'}))")
		b.click("#confirm button", "Disconnect")
		b.eval("killed")
		assert.Equal(t, "PONG", c.text("PING"))
	})

	hash := [][]string{{"HSET", "h", "old\n", " v\u00a0", "poem", "a\nb"}, {"SET", "name ", "v\n"}}
	check("Enter adds no line break", hash, func(t *testing.T) {
		b.allowChanges()
		b.openKey("h")
		typeAtEnd := func(label, text string) {
			b.await(fmt.Sprintf(`(e => (e.focus(), e.selectionStart = e.value.length, true))(
				document.querySelector('#editor[open] [aria-label^=%s]'))`, label))
			b.press(text)
		}
		for name, labels := range map[string][2]string{"lang": {"Value", "Field"}, "land": {"Field", "Value"}} {
			b.click("#change", "Add")
			typeAtEnd(labels[0], name)
			typeAtEnd(labels[1], name+"\r")
			b.await(keyIsShown + " && " + textIs("value", name))
			assert.Equal(t, name, c.text("HGET", "h", name))
		}
		b.click("#value button", "Edit field poem")
		typeAtEnd("Value", "\rc")
		b.picture("lines")
		b.saved()
		assert.Equal(t, "a\nb\nc", c.text("HGET", "h", "poem"))
	})
	check("outer white space is visible", hash, func(t *testing.T) {
		b.openKey("h")
		b.await(columnIs(1, `old\n`, "poem") + " && " + columnIs(2, `\x20v\u00a0`, "a\nb"))
		b.openKey(`name\x20`)
		assert.Equal(t, `v\n`, b.eval("document.getElementById('value').textContent"))
	})

	for name, endLogin := range map[string]func(){
		"after a login expires": func() {
			b.do("Network.clearBrowserCookies", nil)
			b.eval("void show()")
			b.logIn("app", "s3cret")
		},
		"after a login in another tab": func() {
			b.eval(`void fetch('api/login',
				{method: 'POST', body: '{"user": "app", "password": "s3cret"}'}).then(show)`)
		},
	} {
		check("the page is clean "+name, [][]string{{"SET", "salary", "top secret"}}, func(t *testing.T) {
			b.find("sala")
			b.openKey("salary")
			b.command("GET salary")
			endLogin()
			b.await("document.getElementById('logout').title === 'Logged in as app' && nodes.some(n => n.alive)")
			const all = "document.body.textContent + past + [...document.querySelectorAll('input')].map(e => e.value)"
			assert.NotRegexp(t, "top secret|sala", b.eval(all))
		})
	}

	prefixes := [][2]string{ // each with a key that it matches as a pattern
		{`App\Models\User:`, "AppModelsUser:1"}, {"cache[1]:", "cache1:1"}, {"why?:", "whys:1"}, {"a*b:", "axb:1"},
		{`dir\x41:`, "dirA:1"},
	}
	var keys [][]string
	for _, p := range prefixes {
		keys = append(keys, []string{"MSET", p[0] + "1", "", p[1], ""})
	}
	check("a prefix is literal", keys, func(t *testing.T) {
		b.allowChanges()
		for _, p := range prefixes {
			b.find(p[0] + "*")
			b.await(treeIs(p[0] + "1"))
			b.click("#purge", "Delete all")
			b.await(textIs("confirm", "whose names start with “"+p[0]+"”"))
			b.click("#confirm button", "Delete all")
			b.await(textIs("purged", "Deleted 1 key."))
			assert.Zero(t, c.do("EXISTS", p[0]+"1").Int)
			assert.EqualValues(t, 1, c.do("EXISTS", p[1]).Int)
		}
		b.find("cache[1]:*")
		b.await(textIs("found", "select Pattern"))
		b.picture("literal")
		b.choosePattern("#find", true)
		b.await(treeIs("cache1:1"))

		c.do("MSET", "\xff*:1", "", "\xffx:1", "")
		b.eval(`seek('\xff*:', 0)`)
		b.await(treeIs(`\xff*:1`))
	})
}
