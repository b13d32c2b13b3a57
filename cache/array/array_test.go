package array

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/module"
	"duva/cache/module/moduletest"
	"duva/resp"
)

var commands = map[string]func(*module.MapCall){
	"arcount": Count, "ardel": Del, "ardelrange": DelRange, "arget": Get, "argetrange": GetRange, "argrep": Grep,
	"arinfo": Info, "arinsert": Insert, "arlastitems": LastItems, "arlen": Len, "armset": MSet, "arnext": Next,
	"arop": Op, "arring": Ring, "arscan": Scan, "arseek": Seek, "arset": Set,
}

// do runs a command on the key "a". Each argument is a string, a number or a slice of strings.
func do(s *moduletest.Keyspace, name string, args ...any) string {
	words := []string{name, "a"}
	for _, arg := range args {
		if several, ok := arg.([]string); ok {
			words = append(words, several...)
		} else {
			words = append(words, fmt.Sprint(arg))
		}
	}
	return s.Do(commands[name], words...)
}

func encoded(write func(r *resp.Reply)) string {
	var r resp.Reply
	write(&r)
	return string(r.Bytes())
}

func number(n uint64) string  { return encoded(func(r *resp.Reply) { replyUnsigned(r, n) }) }
func bulk(text string) string { return encoded(func(r *resp.Reply) { r.BulkString(text) }) }
func list(replies []string) string {
	return "*" + strconv.Itoa(len(replies)) + "\r\n" + strings.Join(replies, "")
}

const null = "$-1\r\n"

// model is the simplest possible array.
type model struct {
	elements map[uint64]string
	next     uint64
}

func (m *model) length() (n uint64) {
	for index := range m.elements {
		n = max(n, index+1)
	}
	return n
}

func (m *model) get(index uint64) string {
	if text, ok := m.elements[index]; ok {
		return bulk(text)
	}
	return null
}

func (m *model) indexes(s span) []uint64 {
	all := slices.DeleteFunc(slices.Sorted(maps.Keys(m.elements)), func(i uint64) bool { return i < s.low || i > s.high })
	if s.back {
		slices.Reverse(all)
	}
	return all
}

func (m *model) delete(s span) (n uint64) {
	for _, index := range m.indexes(s) {
		delete(m.elements, index)
		n++
	}
	if len(m.elements) == 0 {
		m.next = 0
	}
	return n
}

// back returns n positions from an index down, wrapping around.
func (m *model) back(from, n uint64) (all []uint64) {
	for length := m.length(); uint64(len(all)) < n; from-- {
		if all = append(all, from); from == 0 {
			from = length
		}
	}
	return all
}

func (m *model) ring(size uint64, texts []string) {
	if length := m.length(); size < length || size > length && 0 < m.next && m.next < length {
		anchor := length - 1
		if m.next > 0 {
			anchor = (m.next - 1) % length
		}
		kept := m.back(anchor, min(size, length))
		if hole := slices.IndexFunc(kept, func(i uint64) bool { return m.get(i) == null }); hole >= 0 {
			kept = kept[:hole]
		}
		old := m.elements
		m.elements, m.next = map[uint64]string{}, uint64(len(kept))
		for age, index := range kept {
			m.elements[uint64(len(kept)-1-age)] = old[index]
		}
	}
	for _, text := range texts {
		m.elements[m.next%size] = text
		m.next = m.next%size + 1
	}
}

// trial applies random commands to an array and its model.
type trial struct {
	*rand.Rand
	model
	t     *testing.T
	s     *moduletest.Keyspace
	bases []uint64
	mix   int // the number of kinds of texts
}

func (x *trial) index() uint64 { return x.bases[x.IntN(len(x.bases))] + x.Uint64N(300) }

func (x *trial) texts() []string {
	all := make([]string, 1+x.IntN(2)*x.IntN(70))
	for i := range all {
		switch x.IntN(x.mix) {
		case 0, 1:
			all[i] = strconv.Itoa(x.IntN(200) - 100)
		case 2:
			all[i] = strconv.FormatInt(x.Int64N(1<<50)>>x.IntN(50)-9, 10)
		case 3:
			all[i] = strings.Repeat("ab", x.IntN(4))
		default:
			all[i] = strings.Repeat("b", maxShort-2+x.IntN(5)*x.IntN(100))
		}
	}
	return all
}

func (x *trial) expect(want, name string, args ...any) {
	x.t.Helper()
	require.Equal(x.t, want, do(x.s, name, args...), "%s %v", name, args)
}

func (x *trial) write() {
	at, end, texts, before := x.index(), x.index(), x.texts(), len(x.elements)
	switch x.IntN(12) {
	case 0:
		for i, text := range texts {
			before, x.elements[at+uint64(i)] = len(x.elements), text
			x.expect(number(uint64(len(x.elements)-before)), "arset", at+uint64(i), text)
		}
	case 1, 2, 3:
		for i, text := range texts {
			x.elements[at+uint64(i)] = text
		}
		x.expect(number(uint64(len(x.elements)-before)), "arset", at, texts)
	case 4:
		x.elements[at], x.elements[end] = "7", texts[0]
		x.expect(number(uint64(len(x.elements)-before)), "armset", at, 7, end, texts[0])
	case 5:
		for i := range x.Uint64N(40) {
			x.expect(number(x.delete(between(at+i, at+i))), "ardel", at+i)
		}
	case 6:
		x.expect(number(x.delete(between(at, at))+x.delete(between(end, end))), "ardel", at, end)
	case 7:
		x.expect(number(x.delete(between(at, end))), "ardelrange", at, end)
	case 8:
		for _, text := range texts {
			x.elements[x.next], x.next = text, x.next+1
		}
		x.expect(number(x.next-1), "arinsert", texts)
	case 9:
		if before > 0 {
			x.next = at
		}
		x.expect(number(uint64(min(before, 1))), "arseek", at)
	default:
		if size := 100 + x.Uint64N(3)*x.Uint64N(100); len(x.bases) == 1 {
			x.ring(size, texts)
			x.expect(number(x.next-1), "arring", size, texts)
		}
	}
}

func (x *trial) read() {
	start, end, limit := x.index(), x.index(), 1+x.IntN(100)
	x.expect(number(uint64(len(x.elements))), "arcount")
	x.expect(number(x.length()), "arlen")
	x.expect(number(x.next), "arnext")
	x.expect(x.get(start), "arget", start)

	var pairs, found []string
	total, sum := int64(0), null
	for _, index := range x.indexes(between(start, end)) {
		pairs = append(pairs, list([]string{number(index), x.get(index)}))
		if text := x.elements[index]; strings.Contains(text, "bb") || strings.HasSuffix(text, "7") {
			found = append(found, number(index))
		}
		if n, err := strconv.ParseInt(x.elements[index], 10, 64); err == nil {
			total += n
			sum = bulk(strconv.FormatInt(total, 10))
		}
	}
	x.expect(list(pairs[:min(limit, len(pairs))]), "arscan", start, end, "LIMIT", limit)
	x.expect(number(uint64(len(pairs))), "arop", start, end, "USED")
	x.expect(sum, "arop", start, end, "SUM")
	x.expect(list(found), "argrep", start, end, "MATCH", "BB", "RE", "7$", "NOCASE")

	var upward, recent []string
	for i := range uint64(limit) {
		upward = append(upward, x.get(start+i))
	}
	x.expect(list(upward), "argetrange", start, start+uint64(limit)-1)
	slices.Reverse(upward)
	x.expect(list(upward), "argetrange", start+uint64(limit)-1, start)
	anchor := x.next
	if anchor == 0 {
		anchor = x.length()
	}
	for _, index := range x.back(anchor-1, uint64(min(limit, len(x.elements)))) {
		recent = append(recent, x.get(index))
	}
	x.expect(list(recent), "arlastitems", limit, "REV")
	slices.Reverse(recent)
	x.expect(list(recent), "arlastitems", limit)
}

func TestArraysBehaveLikeAMapAndTheirBytesDependOnlyOnTheirContent(t *testing.T) {
	for seed := range uint64(8) {
		x := trial{Rand: rand.New(rand.NewPCG(seed, 0)), t: t, s: moduletest.New(), mix: 2 + int(seed%4)}
		x.elements, x.bases = map[uint64]string{}, []uint64{0}
		if seed >= 6 {
			x.bases = []uint64{0, 1<<63 - 150, maxIndex - 50_000}
		}
		for step := range 150 {
			x.write()
			v, _ := x.s.Named("a", Type)
			require.Equal(t, len(x.elements) > 0, v.Exists())
			if v.Exists() {
				require.NoError(t, v.Check(), "seed %d, step %d", seed, step) // which encodes each chunk again
			}
			if step%20 == 0 && v.Exists() {
				require.NoError(t, x.s.Restore("a", Type, v.Dump(true)))
			}
			if step%4 == 0 {
				x.read()
			}
		}
	}
}

func TestLongCommandsPauseAndLoseNothing(t *testing.T) {
	const n = 20_000
	s, texts := moduletest.New(), make([]string, n)
	for i := range texts {
		texts[i] = fmt.Sprintf("%0*d", 1+i%80, i)
	}
	do(s, "arring", n, texts)
	before := s.Work
	assert.Equal(t, bulk("199990000"), do(s, "arop", n, 0, "SUM"))
	assert.Greater(t, s.Work-before, n)
	assert.Equal(t, list([]string{number(n - 1)}), do(s, "argrep", "-", "+", "RE", "^0*19999$"))
	assert.Equal(t, n/2, strings.Count(do(s, "argetrange", n+n/2-1, n/2), null))

	assert.Equal(t, number(0), do(s, "arring", n-1, "last"))
	assert.Equal(t, list([]string{bulk("last"), bulk(texts[2])}), do(s, "argetrange", 0, 1))
	assert.Equal(t, number(n-3), do(s, "ardelrange", 1, n-3))
	v, _ := s.Named("a", Type)
	assert.NoError(t, v.Check())
}

// The results are those of Redis 8.8.
func TestAROPComputesWithLongDoubles(t *testing.T) {
	for _, tt := range []struct{ texts, op, want string }{
		{"0.1 0.2", "SUM", bulk("0.3")},
		{"39.72 x", "MIN", bulk("39.719999999999999")}, // Redis stores it as a double
		{"9223372036854775807 9223372036854775807 1e3", "SUM", bulk("1.8446744073709553e+19")},
		{"9223372036854775807 1 -9223372036854775807", "SUM", bulk("1")},
		{"-0", "SUM", bulk("-0")},
		{"1e400 0x10 nan", "MAX", bulk("1e+400")},
		{"inf -inf", "SUM", bulk("nan")},
		{"-5.9 1e30 inf", "OR", ":-5\r\n"},
		{"x", "AND", null},
	} {
		s := moduletest.New()
		do(s, "arset", 0, strings.Fields(tt.texts))
		assert.Equal(t, tt.want, do(s, "arop", 0, 9, tt.op), tt)
	}
}

func TestOnlyChangesPublishEvents(t *testing.T) {
	s := moduletest.New()
	do(s, "arset", 0, 1)
	do(s, "arset", 0, 2)
	do(s, "ardel", 1)
	assert.Contains(t, do(s, "arset", uint64(maxIndex), "x", "y"), "overflow")
	do(s, "ardelrange", 9, 0)
	assert.Equal(t, []string{"arset a", "arset a", "ardelrange a", "del a"}, s.Events)
}

func TestInfoCountsSlicesOfTheSizeThatItReports(t *testing.T) {
	s := moduletest.New()
	has := func(n int) {
		t.Helper()
		info := do(s, "arinfo", "full")
		for _, field := range []string{"slices", "directory-size", "sparse-slices"} {
			assert.Contains(t, info, fmt.Sprintf("%s:%d\r\n", bulk(field), n))
		}
	}
	do(s, "arset", 0, slices.Repeat([]string{"x"}, 10_000))
	has(3)
	do(s, "armset", 3*redisSliceSize-1, "x", uint64(maxIndex), strings.Repeat("long", 100))
	has(4)
	for i := range 2000 { // enough to pause
		do(s, "arset", (i+1)<<40, "x")
	}
	has(2004)
}

func TestAnUnknownOperationListsTheValidOnes(t *testing.T) {
	reply := do(moduletest.New(), "arop", 0, 1, "avg")
	assert.Contains(t, reply, "ERR unknown operation; use ")
	for _, name := range operationNames {
		assert.Contains(t, reply, " "+strings.ToUpper(name))
	}
}
