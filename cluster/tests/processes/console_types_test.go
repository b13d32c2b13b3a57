//go:build processes && browser

package processes

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestBrowserShowsSeriesSketchesArraysAndVectors(t *testing.T) {
	s, page := startWithPage(t)
	c := dialBackstage(t, s.addresses[0])
	const markup = "<b>x</b>"
	for line := range strings.Lines(strings.ReplaceAll(`TS.CREATE cpu LABELS host MARKUP
		TS.CREATE hourly
		TS.CREATERULE cpu hourly AGGREGATION avg 3600000
		TS.ADD nanos 1700000000000000001 -5
		TOPK.RESERVE top 3
		TOPK.INCRBY top MARKUP 1200 other 7
		CF.ADD cuckoo one
		CMS.INITBYDIM counts 100 3
		CMS.INCRBY counts one 42
		TDIGEST.CREATE digest
		TDIGEST.ADD digest 1 2 987.5
		ARSET array 9007199254740993 MARKUP
		VADD vectors VALUES 2 1 0 MARKUP SETATTR {"year":1969}
		VADD vectors VALUES 2 0 1 north`, "MARKUP", markup)) {
		require.Empty(t, c.do(strings.Fields(line)...).Err(), line)
	}
	require.Empty(t, c.do("EVAL", `
		for i = 0, 4999 do redis.call('TS.ADD', KEYS[1], string.format('%d', 17e11 + i * 6e4), i == 2500 and 99 or 30 + i % 7 + math.floor(i / 9) % 40) end
		for i = 0, 99 do redis.call('ARSET', KEYS[2], 2 * i, 'element') end`, "2", "cpu", "array").Err())
	b := startBrowser(t)
	b.open("http://"+page+"/#keys", 1280, "light")
	b.await(textIs("list", "series") + " && " + textIs("list", "top-k"))
	shows := func(words ...string) {
		for _, want := range words {
			b.await(textIs("value", want))
		}
		assert.Equal(t, true, b.eval(`!document.querySelector('#value td b')`))
	}
	asks := func(words, action, want string) {
		b.fill("#value input", words)
		b.click("#value button", action)
		shows(want)
	}
	const bars = `document.querySelector('#value .band')?.getAttribute('d').split('M').length - 1`

	b.openKey("cpu")
	shows("Average and range per about 12 minutes", "5,000", markup, "AVG per 1 hour")
	b.await(bars + " === 400")
	b.picture("series")
	b.eval(`{ const svg = document.querySelector('#value svg'), {left} = svg.getBoundingClientRect();
		svg.onpointerdown({clientX: left + 100}); svg.onpointerup({clientX: left + 110}); }`)
	b.await(bars + " < 100")
	b.click("#form button", "1 h")
	b.await(bars + " === 61")
	b.click("#value button", "hourly")
	shows("Compacted from")
	b.openKey("nanos")
	shows("1700000000000000001")

	b.openKey("top")
	shows(markup, "1,200", "decay")
	b.picture("top-k")
	b.openKey("cuckoo")
	shows("Bucket size")
	asks("one", "Test", "probably added")
	b.openKey("counts")
	shows("depth")
	asks("one", "Count", "at most 42")
	b.openKey("digest")
	shows("987.5", "Compression")
	b.openKey("vectors")
	shows(markup, `{"year":1969}`, "north", "vector-dim")
	b.picture("vectors")
	asks("missing", "Search", "not found")

	b.openKey("array")
	shows("198")
	b.await(textIs("facts", "101 elements"))
	b.click("#pages button", "Next")
	shows("9007199254740993", markup)

	b.open("http://"+page+"/#keys", 390, "dark")
	b.openKey("cpu")
	b.await(bars + " === 400")
	assert.Equal(t, true, b.eval(whole))
	b.picture("series-390")
	assert.Empty(t, b.faults)
}
