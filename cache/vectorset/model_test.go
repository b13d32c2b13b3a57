package vectorset

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cache/module"
	"duva/cache/module/moduletest"
	"duva/resp"
)

var commands = map[string]func(*module.MapCall){
	"VADD": Add, "VCARD": Cardinality, "VDIM": Dimensions, "VEMB": Embedding, "VGETATTR": GetAttributes, "VINFO": Info,
	"VISMEMBER": IsMember, "VLINKS": Links, "VRANDMEMBER": RandomMember, "VRANGE": Range, "VREM": Remove,
	"VSETATTR": SetAttributes, "VSIM": Similar,
}

type client struct {
	*moduletest.Keyspace
	t testing.TB
}

func newClient(t testing.TB) client { return client{moduletest.New(), t} }

// do runs a command, and returns the strings and numbers in its reply. A null is "".
func (c client) do(args ...string) []string {
	c.Work = 0 // so that only long commands make the keyspace move all its memory, which is slow
	v, _, err := resp.Decode([]byte(c.Do(commands[args[0]], args...)))
	require.NoError(c.t, err)
	return flatten([]string{}, v)
}

func flatten(dst []string, v resp.Value) []string {
	switch v.Kind {
	case resp.KindArray:
		for _, element := range v.List {
			dst = flatten(dst, element)
		}
		return dst
	case resp.KindInt:
		return append(dst, fmt.Sprint(v.Int))
	}
	return append(dst, string(v.Text))
}

// line is like do for a command and a reply whose parts are separated by spaces.
func (c client) line(command string) string {
	return strings.Join(c.do(strings.Fields(command)...), " ")
}

func (c client) value(key string) *moduletest.Value {
	v, _ := c.Named(key, Type)
	return v
}

func blob(v []float32) string {
	b, _ := binary.Append(nil, binary.LittleEndian, v)
	return string(b)
}

// near returns a random vector near one of a few centers.
func near(r *rand.Rand, dim int) []float32 {
	center, v := rand.NewPCG(1, r.Uint64N(8)), make([]float32, dim)
	for i := range v {
		v[i] = float32(center.Uint64()%200) - 100 + 150*(r.Float32()-0.5)
	}
	return v
}

// model is a vector set without quantization, pages or an index.
type model map[string]member

type member struct {
	vector     []float32
	attributes string
}

// score returns the similarity that VSIM should report, apart from the error of Q8.
func score(option string, a, b []float32) float64 {
	var ab, aa, bb float64
	for i := range a {
		x, y := float64(a[i]), float64(b[i])
		if option == "BIN" {
			x, y = -math.Copysign(1, 0-x), -math.Copysign(1, 0-y)
		}
		ab, aa, bb = ab+x*y, aa+x*x, bb+y*y
	}
	return (1 + ab/math.Sqrt(aa*bb)) / 2
}

// checkSimilar compares a search with the model. Only elements with the attributes want match, unless that is "".
func (m model) checkSimilar(c client, option string, query []float32, count int, want string) {
	args := []string{"VSIM", "k", "FP32", blob(query), "WITHSCORES", "WITHATTRIBS", "TRUTH", "COUNT", strconv.Itoa(count)}
	if want != "" {
		args = append(args, "FILTER", ".n == 1")
	}
	var scores []float64
	for _, e := range m {
		if want == "" || e.attributes == want {
			scores = append(scores, score(option, query, e.vector))
		}
	}
	slices.SortFunc(scores, func(a, b float64) int { return cmp.Compare(b, a) })
	reply, seen := c.do(args...), map[string]bool{}
	require.Len(c.t, reply, 3*min(count, len(scores)))
	tolerance := map[string]float64{"Q8": 0.005, "NOQUANT": 1e-6, "BIN": 1e-6}[option]
	for i := range len(reply) / 3 {
		name := reply[3*i]
		got, _ := strconv.ParseFloat(reply[3*i+1], 64)
		require.False(c.t, seen[name], "%q appears twice", name)
		require.InDelta(c.t, scores[i], got, tolerance)
		require.InDelta(c.t, score(option, query, m[name].vector), got, tolerance)
		require.Equal(c.t, m[name].attributes, reply[3*i+2])
		seen[name] = true
	}
}

func TestCommandsAgreeWithAModel(t *testing.T) {
	for seed, tt := range []struct {
		option     string
		dim, names int
	}{{"Q8", 5, 8}, {"BIN", 70, 300}, {"Q8", 700, 120}, {"NOQUANT", 3400, 110}} {
		t.Run(fmt.Sprint(tt), func(t *testing.T) {
			c, m, r := newClient(t), model{}, rand.New(rand.NewPCG(uint64(seed), 1))
			steps := 200 + 6*tt.names
			for step := range steps {
				id := r.IntN(tt.names)
				name := []string{"", "a long common prefix "}[id%2] + strings.Repeat("\x00", id%3) + strconv.Itoa(id)
				e, exists := m[name]
				attributes := []string{"", `{"n":1}`, `{"n":2}`, strings.Repeat("long", 300)}[r.IntN(4)]
				reply := []string{map[bool]string{true: "1", false: "0"}[exists]}
				switch action := r.IntN(100); {
				case action < 5, action < 80 && step > steps/2: // the set grows, and then shrinks
					require.Equal(t, reply, c.do("VREM", "k", name))
					delete(m, name)
				case action < 88:
					e.vector = near(r, tt.dim)
					args := []string{"VADD", "k", "FP32", blob(e.vector), name, tt.option}
					if r.IntN(2) == 0 {
						args, e.attributes = append(args, "SETATTR", attributes), attributes
					}
					require.NotEqual(t, reply, c.do(args...))
					m[name] = e
				case action < 94:
					require.Equal(t, []string{e.attributes}, c.do("VGETATTR", "k", name))
					require.Equal(t, reply, c.do("VSETATTR", "k", name, attributes))
					if e.attributes = attributes; exists {
						m[name] = e
					}
				case action < 97:
					names := append([]string{}, slices.Sorted(maps.Keys(m))...)
					from, _ := slices.BinarySearch(names, name)
					require.Equal(t, names[from:], c.do("VRANGE", "k", "["+name, "+"))
					require.Equal(t, names[:from], c.do("VRANGE", "k", "-", "("+name))
				default:
					m.checkSimilar(c, tt.option, near(r, tt.dim), []int{1, 4, 1000}[r.IntN(3)], []string{"", `{"n":1}`}[r.IntN(2)])
				}
				if v := c.value("k"); step%(steps/3) == steps/7 && v.Exists() {
					require.NoError(t, v.Check())
					require.NoError(t, c.Restore("k", Type, v.Dump(true)))
				}
			}
			require.Equal(t, strconv.Itoa(len(m)), c.line("VCARD k"))
		})
	}
}
