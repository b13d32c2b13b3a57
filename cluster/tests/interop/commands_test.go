//go:build interop

package interop

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// generator makes random commands: correct, almost correct and wrong ones. Except for TTL and similar
// commands, their replies do not depend on the time.
type generator struct{ *rand.Rand }

func (g *generator) pick(from ...string) string { return from[g.IntN(len(from))] }

func (g *generator) key() string {
	if g.IntN(30) == 0 {
		return g.pick("", "{tag}1", "{tag}2", "a\r\nb", "\x00\xff", strings.Repeat("long", 100))
	}
	return g.pick("a", "b", "c", "d", "e", "f", "key:1", "key:2", "key:3", "n", "n2")
}

func (g *generator) number() string {
	if g.IntN(8) == 0 {
		return g.pick("9223372036854775807", "-9223372036854775808", "9223372036854775808", "x", "", "1.5", " 1", "+1", "01")
	}
	return strconv.Itoa(g.IntN(200) - 50)
}

// seconds returns a time that is also valid in milliseconds. It is either long after the test or in the
// past.
func (g *generator) seconds() string {
	return g.pick("1000000", "2000000", "3000000000", "0", "-1", "x", "9223372036854775807")
}

func (g *generator) value() string {
	switch g.IntN(6) {
	case 0:
		return g.number()
	case 1:
		return strings.Repeat("v", g.IntN(60))
	case 2:
		if g.IntN(10) == 0 {
			return strings.Repeat("large\x00\r\n", 1+g.IntN(20_000))
		}
	}
	return g.pick("one", "two\r\n", "\xff\x00", "3.25", "10")
}

func (g *generator) some(f func() []string) (args []string) {
	for range 1 + g.IntN(5) {
		args = append(args, f()...)
	}
	return args
}

func (g *generator) maybe(words ...string) []string {
	if g.IntN(3) > 0 {
		return nil
	}
	return words
}

func join(parts ...[]string) (all []string) { return slices.Concat(parts...) }

// hostile returns an argument that is usually wrong. It is never a short time to live, because
// the key could expire between the same commands on the two servers.
func (g *generator) hostile() string {
	return g.pick("", "\x00", "\xff\xfe", "a\r\nb", "x\x00y", " ", "*", "-1", "-0", "9223372036854775807", "-9223372036854775809", "18446744073709551616",
		"1e400", "nan", "'", "\"", "%s%n", "$-1\r\n", "[^", `\`, strings.Repeat("9", 200), strings.Repeat("z", 20_000), strings.Repeat("\xf0\x9f\x92\xa3", 50))
}

// command returns a command, and sometimes damages its arguments.
func (g *generator) command() []string {
	args := g.data()
	if g.IntN(3) == 0 {
		args = g.operate()
	}
	switch strings.ToUpper(args[0]) {
	case "HELLO", "SAVE", "BGSAVE", "MONITOR": // operate makes these, with harmless errors only
		return args
	case "CLIENT":
		if len(args) > 1 && args[1] == "PAUSE" { // of 2^63 milliseconds, which Redis takes for none
			return args
		}
		if len(args) > 1 && (args[1] == "LIST" || args[1] == "SETNAME") { // the first has Valkey's errors, and Redis accepts a zero byte in a name
			return args
		}
	}
	switch g.IntN(25) {
	case 0:
		return args[:1+g.IntN(len(args))]
	case 1:
		return append(args, g.value())
	case 2:
		args[0] = g.pick(strings.ToLower(args[0]), args[0]+"x", "foo", "", "a\r\nb", "\x00", strings.Repeat("x", 200))
	case 3, 4:
		args[0] = g.mixed(args[0])
		if i := g.IntN(len(args)); i > 0 && i > len(args)-3 {
			args[i] = g.mixed(args[i])
		}
	case 5, 6:
		if i := g.IntN(len(args)); i > 0 {
			args[i] = g.hostile()
			switch args[0] {
			case "SCAN": // Duva takes no text for the cursor 0, as Redis 7.0 does
				args[i] = "x" + args[i]
			case "CONFIG", "COMMAND": // not "*", for Redis has more of both; memory is not empty here, nor over 2^63, and blanks in lists do not matter
				args[i] = g.pick("\xff\xfe", "a\r\nb", "-1", "-0", "+1", "1e400", "4294967296x", strings.Repeat("z", 20_000))
			}
		}
	}
	return args
}

// mixed changes the case of some letters.
func (g *generator) mixed(word string) string {
	b := []byte(word)
	for i := range b {
		if c := b[i] | 0x20; 'a' <= c && c <= 'z' && g.IntN(2) == 0 {
			b[i] ^= 0x20
		}
	}
	return string(b)
}

const digestOfOne = "911faba7321fe1a0"

// data returns a command on keys. Its arguments usually have the correct form.
func (g *generator) data() []string {
	k, v := g.key, g.value
	key := func() []string { return []string{k()} }
	pair := func() []string { return []string{k(), v()} }
	switch g.IntN(40) {
	case 0, 1, 2, 3:
		return join([]string{"SET", k(), v()}, g.maybe("EX", g.pick("1000", "100000", "0", "x")), g.maybe(g.pick("NX", "XX", "KEEPTTL")), g.maybe("GET"))
	case 4, 5:
		return []string{"GET", k()}
	case 6:
		return append([]string{"MGET"}, g.some(key)...)
	case 7:
		return append([]string{g.pick("MSET", "MSETNX")}, g.some(pair)...)
	case 8:
		return append([]string{g.pick("DEL", "UNLINK", "EXISTS", "TOUCH")}, g.some(key)...)
	case 9:
		return []string{g.pick("SETNX", "GETSET", "APPEND"), k(), v()}
	case 10:
		return []string{g.pick("SETEX", "PSETEX"), k(), g.seconds(), v()}
	case 11:
		return join([]string{g.pick("GETDEL", "GETEX"), k()}, g.maybe("PERSIST"))
	case 12, 13:
		return []string{g.pick("INCR", "DECR"), k()}
	case 14, 15:
		return []string{g.pick("INCRBY", "DECRBY", "INCRBYFLOAT"), g.pick("n", k()), g.number()}
	case 16:
		return []string{"SETRANGE", k(), g.pick("0", "1", "5", "100", "-1", "x", "536870912"), v()}
	case 17:
		return []string{g.pick("GETRANGE", "SUBSTR"), k(), g.number(), g.number()}
	case 18:
		return []string{g.pick("STRLEN", "TYPE", "PERSIST"), k()}
	case 19:
		return []string{g.pick("RENAME", "RENAMENX"), k(), k()}
	case 20:
		return join([]string{"COPY", k(), k()}, g.maybe("REPLACE"), g.maybe("DB", g.pick("0", "1", "2", "16", "x")))
	case 21:
		return []string{"MOVE", k(), g.pick("0", "1", "2", "99", "x")}
	case 22, 23:
		if g.IntN(3) > 0 {
			return join([]string{g.pick("EXPIRE", "PEXPIRE"), k(), g.seconds()}, g.maybe(g.pick("NX", "XX", "foo")))
		}
		far := strconv.Itoa(4_000_000_500 + 1000*g.IntN(1_000_000_000)) // far from all deadlines that are compared
		return []string{"EXPIRE", k(), far, g.pick("GT", "LT", "gt")}
	case 24:
		return join([]string{"EXPIREAT", k(), g.pick("33000000000", "44000000000", "1", "-5", "x")}, g.maybe(g.pick("NX", "XX", "GT", "LT")))
	case 25, 26:
		return []string{g.pick("TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME"), k()}
	case 27:
		return []string{"KEYS", g.pick("*", "key:*", "?", "[a-c]", "")}
	case 28:
		return join([]string{"SCAN", "0", "COUNT", "10000"}, g.maybe("MATCH", "key*"), g.maybe("TYPE", g.pick("string", "hash")))
	case 29:
		return []string{"SCAN", g.pick("x", "0"), g.pick("COUNT", "MATCH", "foo"), g.pick("0", "x", "100000")}
	case 30:
		return []string{g.pick("DBSIZE", "RANDOMKEY", "DBSIZE")}
	case 31:
		if g.IntN(10) == 0 {
			return []string{g.pick("FLUSHALL", "FLUSHDB"), g.pick("SYNC", "ASYNC", "foo")}
		}
		return []string{"SWAPDB", g.pick("0", "1", "2", "15", "x"), g.pick("0", "2", "99")}
	case 32:
		return join([]string{"SET", k(), v(), g.pick("IFEQ", "IFNE"), v()}, g.maybe("EX", "100000"), g.maybe("GET"))
	case 33:
		return []string{"DELEX", k(), g.pick("IFEQ", "IFNE", "IFDEQ", "IFDNE"), g.pick(v(), digestOfOne)}
	case 34:
		return [][]string{{"DIGEST", k()}, {"SET", k(), v(), g.pick("IFDEQ", "IFDNE"), digestOfOne}}[g.IntN(2)]
	case 35:
		pairs := g.some(pair)
		return join([]string{"MSETEX", strconv.Itoa(len(pairs) / 2)}, pairs, g.maybe(g.pick("NX", "XX")), g.maybe("EX", g.seconds()))
	case 36:
		return join([]string{"INCREX", g.pick("n", k())}, g.maybe(g.pick("BYINT", "BYFLOAT"), g.number()), g.maybe(g.pick("LBOUND", "UBOUND"), g.number()),
			g.maybe("SATURATE"), g.maybe("EX", g.seconds(), "ENX"))
	case 37:
		return []string{"BITOP", g.pick("DIFF", "DIFF1", "ANDOR", "ONE"), k(), k(), k(), k()}
	}
	return []string{"SELECT", g.pick("0", "1", "2", "15", "0", "1", "16", "-1", "x", "99999999999", "")}
}
