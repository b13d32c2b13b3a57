package cache

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// tree is the model of a JSON value. It comes from the tokens of encoding/json, which keep the order of members.
type tree struct {
	token    json.Token // a scalar, or the opening json.Delim
	name     string     // of a member
	children []*tree
	parent   *tree
}

func readTree(d *json.Decoder) *tree {
	token, _ := d.Token()
	n := &tree{token: token}
	if _, opens := token.(json.Delim); !opens {
		return n
	}
	for d.More() {
		name := ""
		if n.is('{') {
			token, _ := d.Token()
			name = token.(string)
		}
		n.put(name, readTree(d))
	}
	_, _ = d.Token()
	return n
}

func parseTree(text string) *tree { return readTree(json.NewDecoder(strings.NewReader(text))) }

func (n *tree) is(delim json.Delim) bool { return n.token == delim }

func (n *tree) member(name string) *tree {
	if i := slices.IndexFunc(n.children, func(c *tree) bool { return c.name == name }); i >= 0 && n.is('{') {
		return n.children[i]
	}
	return nil
}

// put appends a child, or replaces the member with its name.
func (n *tree) put(name string, child *tree) {
	if old := n.member(name); old != nil {
		old.become(child)
		return
	}
	child.name, child.parent, n.children = name, n, append(n.children, child)
}

func (n *tree) become(other *tree) {
	n.token, n.children = other.token, other.children
	for _, c := range n.children {
		c.parent = n
	}
}

func (n *tree) remove() {
	n.parent.children = slices.DeleteFunc(n.parent.children, func(c *tree) bool { return c == n })
}

func (n *tree) within(others []*tree) bool {
	return n.parent != nil && (slices.Contains(others, n.parent) || n.parent.within(others))
}

func (n *tree) depth() int {
	if n.parent == nil {
		return 0
	}
	return 1 + n.parent.depth()
}

// merge is the function MergePatch of RFC 7396.
func (n *tree) merge(patch *tree) {
	if !patch.is('{') {
		n.become(patch)
		return
	}
	if !n.is('{') {
		n.become(parseTree("{}"))
	}
	for _, p := range patch.children {
		if n.member(p.name) == nil {
			n.put(p.name, &tree{})
		}
		if p.token == nil {
			n.member(p.name).remove()
		} else {
			n.member(p.name).merge(p)
		}
	}
}

func (n *tree) String() string {
	if !n.is('[') && !n.is('{') {
		text, _ := json.Marshal(n.token)
		return string(text)
	}
	var parts []string
	for _, c := range n.children {
		if parts = append(parts, c.String()); n.is('{') {
			parts[len(parts)-1] = (&tree{token: c.name}).String() + ":" + parts[len(parts)-1]
		}
	}
	return fmt.Sprintf("%v%s%c", n.token, strings.Join(parts, ","), n.token.(json.Delim)+2)
}

// modelSelectors has the meaning of some selectors: each reports whether it selects the child with an index.
var modelSelectors = []struct {
	text    string
	selects func(parent *tree, i int) bool
}{
	{`'a'`, func(n *tree, i int) bool { return n.is('{') && n.children[i].name == "a" }},
	{`"b"`, func(n *tree, i int) bool { return n.is('{') && n.children[i].name == "b" }},
	{`*`, func(*tree, int) bool { return true }},
	{`0`, func(n *tree, i int) bool { return n.is('[') && i == 0 }},
	{`-1`, func(n *tree, i int) bool { return n.is('[') && i == len(n.children)-1 }},
	{`1:3`, func(n *tree, i int) bool { return n.is('[') && i >= 1 && i < 3 }},
	{`::2`, func(n *tree, i int) bool { return n.is('[') && i%2 == 0 }},
	{`?(@.a)`, func(n *tree, i int) bool { return n.children[i].member("a") != nil }},
	{`?(@>1||@==true)`, func(n *tree, i int) bool {
		number, _ := n.children[i].token.(float64)
		return number > 1 || n.children[i].token == true
	}},
}

// randomPath returns a path and its matches.
func randomPath(r *rand.Rand, root *tree) (path string, matches []*tree) {
	path, matches = "$", []*tree{root}
	for range 1 + r.IntN(2) {
		descends, union, texts := r.IntN(2) == 0, []int{r.IntN(len(modelSelectors)), r.IntN(len(modelSelectors))}[r.IntN(2):], []string{}
		var found []*tree
		var visit func(n *tree)
		visit = func(n *tree) {
			for _, s := range union {
				for i, c := range n.children {
					if modelSelectors[s].selects(n, i) {
						found = append(found, c)
					}
				}
			}
			for i := 0; descends && i < len(n.children); i++ {
				visit(n.children[i])
			}
		}
		for _, n := range matches {
			visit(n)
		}
		for _, s := range union {
			texts = append(texts, modelSelectors[s].text)
		}
		if descends {
			path += ".."
		}
		path, matches = path+"["+strings.Join(texts, ",")+"]", found
	}
	return path, matches
}

func randomJSON(r *rand.Rand, depth int) string {
	if depth == 0 || r.IntN(5) == 0 {
		return []string{`null`, `true`, `false`, `0`, `1`, `-7`, `25`, `""`, `"é,]}"`, `"\\"`, `"\"\u000a"`}[r.IntN(11)]
	}
	object, parts := r.IntN(2) == 0, make([]string, r.IntN(5))
	for i := range parts {
		if parts[i] = randomJSON(r, depth-1); object {
			parts[i] = []string{`"a"`, `"b"`, `"\u0061"`, `"c\\"`, `""`}[r.IntN(5)] + ": " + parts[i]
		}
	}
	if object {
		return "{ " + strings.Join(parts, " , ") + "}"
	}
	return "[" + strings.Join(parts, ",\n") + " ]"
}

// modelCommand chooses a command, applies it to the model, and returns its arguments behind key and path, and its reply. It
// returns no name if the choice is a case that the script covers.
func modelCommand(r *rand.Rand, matches []*tree) (name string, args []string, reply resp.Reply) {
	var unique, outermost []*tree
	for _, n := range matches {
		if !slices.Contains(unique, n) {
			if unique = append(unique, n); !n.within(matches) {
				outermost = append(outermost, n)
			}
		}
	}
	// each replies and changes a copy once for each match, so that no reply shows the change of a nested match.
	each := func(fits func(*tree) bool, answer, change func(*tree)) {
		copies := map[*tree]*tree{}
		for _, n := range unique {
			copies[n] = &tree{token: n.token, children: slices.Clone(n.children)}
		}
		reply.Array(len(matches))
		for _, n := range matches {
			if fits(copies[n]) {
				answer(copies[n])
				change(copies[n])
			} else {
				reply.Null()
			}
		}
		for _, n := range unique {
			n.become(copies[n])
		}
	}
	isArray := func(n *tree) bool { return n.is('[') }
	texts := func(text func(*tree) string) {
		var all []string
		for _, n := range matches {
			all = append(all, text(n))
		}
		reply.BulkString("[" + strings.Join(all, ",") + "]")
	}
	value, index := randomJSON(r, 2), r.IntN(3)
	name = []string{"GET", "SET", "MERGE", "DEL", "TOGGLE", "NUMINCRBY", "STRAPPEND", "ARRAPPEND", "ARRINSERT", "ARRPOP", "ARRTRIM"}[r.IntN(11)]
	switch name {
	case "GET":
		texts((*tree).String)
	case "SET", "MERGE":
		if len(matches) == 0 {
			return "", nil, reply
		}
		args = []string{value}
		slices.SortStableFunc(unique, func(a, b *tree) int { return b.depth() - a.depth() })
		for _, n := range unique {
			if name == "SET" {
				n.become(parseTree(value))
			} else {
				n.merge(parseTree(value))
			}
		}
		reply.OK()
	case "DEL":
		for _, n := range outermost {
			n.remove()
		}
		reply.Int(int64(len(outermost)))
	case "TOGGLE":
		each(func(n *tree) bool { return n.token == true || n.token == false },
			func(n *tree) { reply.Bool(n.token == false) }, func(n *tree) { n.token = n.token == false })
	case "NUMINCRBY":
		args = []string{"3"}
		texts(func(n *tree) string {
			if number, ok := n.token.(float64); ok {
				n.token = number + 3
				return n.String()
			}
			return "null"
		})
	case "STRAPPEND":
		args = []string{`"\\\u00e9"`}
		each(func(n *tree) bool { _, ok := n.token.(string); return ok },
			func(n *tree) { reply.Int(int64(len(n.token.(string)) + 3)) }, func(n *tree) { n.token = n.token.(string) + `\é` })
	case "ARRAPPEND", "ARRINSERT":
		if args = []string{value}; name == "ARRINSERT" {
			if args = []string{strconv.Itoa(index), value}; slices.ContainsFunc(matches, func(n *tree) bool { return isArray(n) && len(n.children) < index }) {
				return "", nil, reply
			}
		}
		each(isArray, func(n *tree) { reply.Int(int64(len(n.children) + 1)) }, func(n *tree) {
			if n.put("", parseTree(value)); name == "ARRINSERT" {
				last := len(n.children) - 1
				n.children = slices.Insert(n.children[:last], index, n.children[last])
			}
		})
	case "ARRPOP":
		args = []string{strconv.Itoa(index)}
		popped := func(n *tree) *tree { return n.children[min(index, len(n.children)-1)] }
		each(func(n *tree) bool { return isArray(n) && len(n.children) > 0 },
			func(n *tree) { reply.BulkString(popped(n).String()) }, func(n *tree) {
				gone := popped(n)
				n.children = slices.DeleteFunc(n.children, func(c *tree) bool { return c == gone })
			})
	case "ARRTRIM":
		args = []string{strconv.Itoa(index), "2"}
		kept := func(n *tree) []*tree { return n.children[min(index, len(n.children)):min(3, len(n.children))] }
		each(isArray, func(n *tree) { reply.Int(int64(len(kept(n)))) }, func(n *tree) { n.children = kept(n) })
	}
	return name, args, reply
}

func TestJSONAgreesWithAModel(t *testing.T) {
	tc := newTestClient(t)
	for seed := range simtest.Rounds(1500) {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		text := "[" + randomJSON(r, 3) + "," + randomJSON(r, 3) + "]"
		root := parseTree(text)
		require.Equal(t, "+OK\r\n", tc.do("JSON.SET", "k", "$", text))
		for range 4 {
			before := root.String()
			path, matches := randomPath(r, root)
			name, args, want := modelCommand(r, matches)
			if name != "" {
				args = append([]string{"JSON." + name, "k", path}, args...)
				require.Equal(t, string(want.Bytes()), tc.do(args...), "seed %d: %q on %s", seed, args, before)
			}
			if name == "DEL" && len(matches) > 0 && len(root.children) == 0 {
				require.Equal(t, ":0\r\n", tc.do("EXISTS", "k"), "seed %d: %q on %s", seed, args, before)
				break
			}
			require.Equal(t, bulkReply(root.String()), tc.do("JSON.GET", "k"), "seed %d: %q on %s", seed, args, before)
		}
	}
}
