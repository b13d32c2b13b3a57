//go:build processes && browser

package processes

import (
	"bufio"
	"encoding/base64"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

var pictures = flag.String("browser.pictures", "", "directory for pictures of the console")

// browser is a page in Chromium. The test sends commands of the DevTools protocol through pipes, as JSON that a zero byte ends.
type browser struct {
	t       testing.TB
	out     *os.File
	in      *bufio.Reader
	id      int
	session string
	faults  []string // errors that the page has reported
	hosts   map[string]bool
}

type message struct {
	ID        int            `json:"id,omitempty"`
	SessionID string         `json:"sessionId,omitempty"`
	Method    string         `json:"method,omitempty"`
	Params    map[string]any `json:"params,omitempty"`
	Result    map[string]any `json:"result,omitempty"`
	Error     map[string]any `json:"error,omitempty"`
}

// startBrowser starts Chromium with an empty page.
func startBrowser(t testing.TB) *browser {
	bin, err := exec.LookPath("chromium")
	if err != nil {
		proctest.Missing(t, "Chromium", "run apt-get install chromium")
	}
	toBrowser, out, err := os.Pipe()
	require.NoError(t, err)
	in, fromBrowser, err := os.Pipe()
	require.NoError(t, err)
	profile := t.TempDir()
	cmd := exec.Command(bin, "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--hide-scrollbars", "--remote-debugging-pipe",
		"--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-quic",
		"--disable-sync", "--user-data-dir="+profile, "about:blank")
	cmd.ExtraFiles = []*os.File{toBrowser, fromBrowser} // descriptors 3 and 4
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	p := proctest.Start(t, cmd)
	_, _ = toBrowser.Close(), fromBrowser.Close()
	b := &browser{t: t, out: out, in: bufio.NewReader(in), hosts: map[string]bool{}}
	t.Cleanup(func() {
		_ = syscall.Kill(-p.Pid(), syscall.SIGKILL) // its children would still write to the profile
		p.Kill()
		proctest.Await(t, func() error { return os.RemoveAll(profile) })
		_, _ = out.Close(), in.Close()
	})
	target := b.do("Target.createTarget", map[string]any{"url": "about:blank"})["targetId"]
	b.session = b.do("Target.attachToTarget", map[string]any{"targetId": target, "flatten": true})["sessionId"].(string)
	for _, domain := range []string{"Page", "Runtime", "Log", "Network"} {
		b.do(domain+".enable", nil)
	}
	return b
}

// do runs a command of the protocol and returns the result.
func (b *browser) do(method string, params map[string]any) map[string]any {
	b.t.Helper()
	result, err := b.try(method, params)
	require.NoError(b.t, err, method)
	return result
}

func (b *browser) try(method string, params map[string]any) (map[string]any, error) {
	b.id++
	text, err := json.Marshal(message{ID: b.id, SessionID: b.session, Method: method, Params: params})
	if err != nil {
		return nil, err
	}
	if _, err := b.out.Write(append(text, 0)); err != nil {
		return nil, err
	}
	for {
		text, err := b.in.ReadBytes(0)
		if err != nil {
			return nil, err
		}
		var m message
		if err := json.Unmarshal(text[:len(text)-1], &m); err != nil {
			return nil, err
		}
		if m.ID == b.id {
			if m.Error != nil {
				return nil, errors.New(m.Error["message"].(string))
			}
			return m.Result, nil
		}
		b.note(&m, text)
	}
}

// note remembers errors of the page, and the hosts to which it sends requests.
func (b *browser) note(m *message, text []byte) {
	switch m.Method {
	case "Runtime.exceptionThrown":
		b.faults = append(b.faults, string(text))
	case "Log.entryAdded":
		entry := m.Params["entry"].(map[string]any)
		// The page learns from 401 that the user has to log in, and from 502 that another node does not answer.
		expected := entry["source"] == "network" && (strings.Contains(entry["text"].(string), "401") || strings.Contains(entry["text"].(string), "502"))
		if entry["level"] == "error" && !expected {
			b.faults = append(b.faults, string(text))
		}
	case "Network.requestWillBeSent":
		if u, err := url.Parse(m.Params["request"].(map[string]any)["url"].(string)); err == nil && u.Host != "" {
			b.hosts[u.Host] = true
		}
	}
}

// open shows an address in a window of the given width.
func (b *browser) open(url string, width int, scheme string) {
	b.t.Helper()
	b.do("Emulation.setDeviceMetricsOverride", map[string]any{"width": width, "height": 900, "deviceScaleFactor": 1, "mobile": width < 640})
	b.do("Emulation.setEmulatedMedia", map[string]any{"features": []any{map[string]any{"name": "prefers-color-scheme", "value": scheme}}})
	b.do("Page.navigate", map[string]any{"url": url})
}

// reload loads the page again, and returns when the old one is gone.
func (b *browser) reload() {
	b.t.Helper()
	b.eval("window.old = true")
	b.do("Page.reload", nil)
	b.await("!window.old")
}

// click clicks the element that matches a selector and has a text or a label, as soon as the page shows it.
func (b *browser) click(selector, label string) {
	b.t.Helper()
	b.await(fmt.Sprintf(`(e => !!e && (e.click(), true))([...document.querySelectorAll(%q)].find(e => e.checkVisibility() && !e.disabled &&
		[e.textContent, e.ariaLabel].includes(%q)))`, selector, label))
}

// fill replaces the text of the input that matches a selector, as soon as the page shows it.
func (b *browser) fill(selector, text string) {
	b.t.Helper()
	b.await(fmt.Sprintf("(e => !!e?.checkVisibility() && (e.value = %q, e.dispatchEvent(new Event('input', {bubbles: true}))))(document.querySelector(%q))", text, selector))
}

// eval returns the value of an expression in the page. It waits for promises.
func (b *browser) eval(expression string) any {
	b.t.Helper()
	result := b.do("Runtime.evaluate", map[string]any{"expression": expression, "returnByValue": true, "awaitPromise": true})
	require.Nil(b.t, result["exceptionDetails"], expression)
	return result["result"].(map[string]any)["value"]
}

// await waits until an expression is true.
func (b *browser) await(expression string) {
	b.t.Helper()
	proctest.Await(b.t, func() error {
		result, err := b.try("Runtime.evaluate", map[string]any{"expression": expression, "returnByValue": true})
		if err == nil && result["result"].(map[string]any)["value"] == true {
			return nil
		}
		text, _ := b.try("Runtime.evaluate", map[string]any{"expression": "document.body.innerText"})
		return fmt.Errorf("the page does not come to the state %s\n%v\n%v\n%v", expression, err, b.faults, text)
	})
}

// special are the keys that are no characters.
var special = map[rune]struct {
	name string
	code int
	text string
}{'\r': {"Enter", 13, "\r"}, '\t': {"Tab", 9, ""}, '\x1b': {"Escape", 27, ""}}

// press types text into the element that has the focus. "\r" is the Enter key, "\t" is Tab and "\x1b" is Escape.
func (b *browser) press(text string) {
	b.t.Helper()
	for _, c := range text {
		key := map[string]any{"type": "keyDown", "text": string(c), "key": string(c)}
		if s, ok := special[c]; ok {
			key = map[string]any{"type": "keyDown", "text": s.text, "key": s.name, "code": s.name, "windowsVirtualKeyCode": s.code}
		}
		b.do("Input.dispatchKeyEvent", key)
		b.do("Input.dispatchKeyEvent", map[string]any{"type": "keyUp", "key": key["key"]})
	}
}

// picture saves a picture of the page if the flag browser.pictures is set.
func (b *browser) picture(name string) {
	b.t.Helper()
	if *pictures == "" {
		return
	}
	image, err := base64.StdEncoding.DecodeString(b.do("Page.captureScreenshot", map[string]any{"captureBeyondViewport": false})["data"].(string))
	require.NoError(b.t, err)
	require.NoError(b.t, os.WriteFile(filepath.Join(*pictures, name+".png"), image, 0o600))
}
