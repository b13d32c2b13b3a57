package commandgen

import (
	"cmp"
	"fmt"
	"strings"

	"duva/cache"
)

// wordsByName lists the possible values of arguments that have only a few, by argument name.
var wordsByName = map[string]string{
	"bit":            "0 1",
	"capacity":       "2 100 30000",
	"consumer":       "ann bob eve",
	"cursor":         "0 0 0 1000000000 3000000000",
	"db":             "0 1",
	"destination-db": "0 1",
	"encoding":       "u1 u8 i5 i64",
	"error":          "0.1 0.001",
	"error_rate":     "0.1 0.001",
	"expansion":      "1 2",
	"group":          "workers workers workers others",
	"height":         "1 100 100000",
	"ifdeq-digest":   "0123456789abcdef",
	"ifdne-digest":   "0123456789abcdef",
	"iid":            "a b c d",
	"index1":         "0 1",
	"index2":         "0 1",
	"iterator":       "0 1",
	"milliseconds":   "1 50 500 5000",
	"min-idle-time":  "0 0 100 3000",
	"path":           "$ . $.list .list $.list[0] $.list[*].n $.text $.n $..n $.flag $.object $.object.new",
	"pid":            "p q",
	"radius":         "1 100 100000",
	"seconds":        "0 1 2 10 1000",
	"subcommand":     "GETREG DECODE ENCODING TODENSE",
	"timeout":        "0.01",
	"ttl":            "0 0 500 5000",
	"type":           "string list hash set zset stream",
	"width":          "1 100 100000",
}

// value returns a value for an argument that is not a key.
func (b *builder) value(a cache.Argument) string {
	if own := samplers[b.row.Group].value; own != nil {
		if v := own(b, a); v != "" {
			return v
		}
	}
	if list := cmp.Or(b.choices[a.Name], wordsByName[a.Name]); list != "" {
		return b.word(list)
	}
	if v := b.valueInGroup(a); v != "" {
		return v
	}
	switch a.Name {
	case "numkeys", "numfields", "numids", "num-vertices":
		return itoa(b.repeats)
	case "unix-time-seconds":
		return itoa(b.now/1000 + int64(b.skewed(20)))
	case "unix-time-milliseconds":
		return itoa(b.now + int64(b.skewed(20_000)))
	case "longitude", "latitude":
		return b.degrees()
	case "serialized-value":
		return b.payload()
	case "lowerbound", "upperbound":
		return b.integer(b.size)
	}
	switch {
	case a.Type == "integer":
		return b.integer(b.size)
	case a.Type == "double":
		return b.score()
	case a.Type == "pattern" && b.row.Scope == cache.ScopePatterns:
		return b.pick("#", "nosort", b.prefix+"weight:*", b.prefix+"weight:*->field")
	case a.Type == "pattern":
		return b.word("* *1* ?[0-5]*")
	}
	return b.element()
}

// valueInGroup returns a value for an argument whose meaning depends on the type of the key. It returns "" if the
// argument should get a generic value instead.
func (b *builder) valueInGroup(a cache.Argument) string {
	is := func(group, names string) bool {
		return b.row.Group == group && strings.Contains(" "+names+" ", " "+a.Name+" ")
	}
	switch {
	case is("string", "value") && b.oneIn(3):
		return b.bytes(b.skewed(b.length / 8))
	case is("string", "offset"):
		return itoa(b.rand.IntN(b.length))
	case is("bitmap", "offset"):
		return itoa(b.rand.IntN(8 * b.length))
	case is("string", "start end"), is("bitmap", "start end"):
		return b.integer(b.length)
	case is("bitmap", "value"):
		return b.word("0 1")
	case is("sorted-set", "min start"):
		return b.bound("0", "-inf", "-")
	case is("sorted-set", "max stop"):
		return b.bound("-1", "+inf", "+")
	case is("json", "value") && a.Type == "string":
		return b.pick(`1`, `"text"`, `"more"`, `null`, `[1,2]`, `{"n":2}`, b.document(b.skewed(5)))
	case is("stream", "threshold"):
		return itoa(b.skewed(b.size))
	case is("stream", "id") && b.row.Name == "xreadgroup" && !b.oneIn(4):
		return ">"
	case is("stream", "start") && b.oneIn(2):
		return "-"
	case is("stream", "end") && b.oneIn(2):
		return "+"
	case is("stream", "id start end lastid last-id stream-id max-deleted-id"):
		return itoa(b.number(b.size)) + "-1"
	}
	return ""
}

// bound returns one end of a sorted set range. The arguments give the extreme value for each kind of range.
func (b *builder) bound(rank, score, member string) string {
	switch b.order {
	case "BYSCORE":
		return b.pick(score, b.score(), "("+b.score())
	case "BYLEX":
		return b.pick(member, "["+b.element(), "("+b.element())
	}
	return b.pick(rank, b.integer(b.size))
}

// integer returns a number from -limit to limit, which is usually positive.
func (g *Generator) integer(limit int) string { return itoa(g.skewed(limit) * g.pick(1, 1, 1, -1)) }

func (g *Generator) score() string {
	if g.oneIn(10) {
		return g.word("-0 0.1 -2.5 1e17 inf -inf")
	}
	return itoa(g.skewed(g.size))
}

func (g *Generator) degrees() string { return fmt.Sprintf("10.%04d", g.rand.IntN(10_000)) }

// element returns an element that a large container probably contains.
func (g *Generator) element() string { return g.elementAt(g.number(g.size + g.size/4)) }

// number returns an element number. While a long argument list is being generated, it is the current number of
// g.series. Otherwise it is random, from 0 to limit.
func (g *Generator) number(limit int) int {
	if g.series != nil {
		return g.series.number
	}
	return g.skewed(limit)
}

// elementAt returns element number n. Some elements are too long for a container's leaf node, or for a slab cell.
func (g *Generator) elementAt(n int) string {
	switch {
	case g.textEvery == 0 || n%g.textEvery != 0:
		return itoa(n)
	case n == 444:
		return strings.Repeat("longest", 4000)
	case n%50 == 22:
		return itoa(n) + strings.Repeat("-", n)
	}
	return "element " + itoa(n) + g.suffix
}

// bytes returns a string of n bytes that LZF cannot compress.
func (g *Generator) bytes(n int) string {
	const period = 9973 // a prime larger than LZF's window
	b := make([]byte, min(n, period))
	for i := range b {
		b[i] = byte(g.rand.Uint32())
	}
	return strings.Repeat(string(b), n/period+1)[:n]
}

// document returns a JSON document with a list of n objects.
func (g *Generator) document(n int) string {
	objects := make([]string, n)
	for i := range objects {
		objects[i] = fmt.Sprintf(`{"n":%d,"text":"%x"}`, i, g.element())
	}
	return `{"n":1,"text":"a","flag":true,"object":{"a":0.5},"list":[` + strings.Join(objects, ",") + `]}`
}
