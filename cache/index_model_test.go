package cache

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// scannedDocument is a document as ordinary commands show it.
type scannedDocument struct {
	key    string
	fields map[string]string // a vector is "x y"
}

func (d scannedDocument) number(field string) (float64, bool) {
	n, err := strconv.ParseFloat(d.fields[field], 64)
	return n, err == nil
}

// distance returns the squared distance from a point.
func (d scannedDocument) distance(x, y int) (float64, bool) {
	v, ok := d.fields["v"]
	if !ok {
		return 0, false
	}
	dx, dy := int(v[0]-'0')-x, int(v[2]-'0')-y
	return float64(dx*dx + dy*dy), true
}

// modelQuery is the text of a query, with its meaning.
type modelQuery struct {
	text    string
	matches func(scannedDocument) bool
}

// indexModel makes random changes and searches, and compares each result with a scan of all keys.
type indexModel struct {
	*indexClient
	r    *rand.Rand
	json bool
	keys int
	x, y int // the vector of the next query

	splits bool
}

var (
	modelTags  = []string{"red", "Rose", "rosewood", "blue", "b"}
	modelWords = []string{"cat", "Cats", "catalog", "dog", "hotdog"}
)

func (m *indexModel) pick(from []string) string { return from[m.r.IntN(len(from))] }

func (m *indexModel) key() string {
	return m.pick([]string{"d:", "d:", "d:", "e:", "other:"}) + strconv.Itoa(m.r.IntN(m.keys))
}

func (m *indexModel) create() {
	on, path := "HASH", ""
	if m.json {
		on, path = "JSON", "$."
	}
	m.line(fmt.Sprintf("FT.CREATE i ON %s PREFIX 2 d: e: SCORE %d SCHEMA %[3]st AS t TAG SEPARATOR , %[3]sn AS n NUMERIC %[3]sw AS w TEXT "+
		"%[3]sv AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2", on, m.r.IntN(1000), path))
}

// value returns a random value of a field in a hash, and in JSON.
func (m *indexModel) value(field string) (text, inJSON string) {
	switch field {
	case "t":
		text = m.pick(modelTags) + m.pick([]string{"", "," + m.pick(modelTags)})
	case "n":
		text = strconv.Itoa(m.r.IntN(30) - 10)
		if m.r.IntN(30) > 0 {
			return text, text
		}
		text = "none" // the key cannot be indexed
	case "v":
		x, y := m.r.IntN(5), m.r.IntN(5)
		return vectorBlob(float32(x), float32(y)), fmt.Sprintf("[%d,%d]", x, y)
	default:
		text = m.pick(modelWords) + " " + m.pick(modelWords) + " " + m.pick(modelWords)
	}
	return text, strconv.Quote(text)
}

var modelFields = []string{"t", "n", "w", "v", "extra"}

// store writes most fields of a key.
func (m *indexModel) store(key string) {
	set, members := []string{"HSET", key}, []string{}
	for _, field := range modelFields {
		if text, inJSON := m.value(field); m.r.IntN(8) > 0 {
			set, members = append(set, field, text), append(members, strconv.Quote(field)+":"+inJSON)
		}
	}
	if m.json == (m.r.IntN(20) > 0) {
		set = []string{"JSON.SET", key, "$", "{" + strings.Join(members, ",") + "}"}
	}
	m.do(set...)
}

// change changes the keyspace in one of the ways that there are.
func (m *indexModel) change() {
	if m.splits && m.r.IntN(4) == 0 {
		divideSome(m.all, m.r, 4000)
	}
	key, field, ttl := m.key(), m.pick(modelFields), strconv.Itoa(1+m.r.IntN(20))
	text, inJSON := m.value(field)
	switch n := m.r.IntN(1000); {
	case n < 350:
		m.store(key)
	case n < 850:
		commands := [][]string{
			{"HSET", key, field, text}, {"HDEL", key, field}, {"HINCRBY", key, "n", "1"}, {"HGETDEL", key, "FIELDS", "1", field},
			{"HPEXPIRE", key, ttl, "FIELDS", "1", field}, {"HPERSIST", key, "FIELDS", "1", field},
			slices.Concat([]string{"HPEXPIRE", key, ttl, "FIELDS", "5"}, modelFields), {"HSETEX", key, "PX", ttl, "FIELDS", "1", "extra", "x"},
			{"JSON.SET", key, "$." + field, inJSON}, {"JSON.DEL", key, "$." + field}, {"JSON.NUMINCRBY", key, "$.n", "1"},
			{"DEL", key, m.key()}, {"SET", "d:1", "text"}, {"RENAME", key, m.key()}, {"COPY", key, m.key(), "REPLACE"},
			{"COPY", key, key, "DB", "1", "REPLACE"}, {"MOVE", key, "1"}, {"PEXPIRE", key, ttl}, {"PERSIST", key},
		}
		m.do(commands[m.r.IntN(len(commands))]...)
	case n < 880:
		if dump := m.must("DUMP", key); !dump.Null {
			m.must("RESTORE", m.key(), m.pick([]string{"0", ttl}), string(dump.Text), "REPLACE")
		}
	case n < 930:
		m.now += int64(m.r.IntN(4))
	case n < 950:
		m.sweep()
	case n < 970:
		m.evict(m.r.IntN(len(m.owned)), 1)
	case n < 985:
		m.all.BuildIndexes(m.now)
	case n < 995:
		slot := Slot([]byte(key))
		m.own(&ClearShard, 0, strconv.Itoa(m.all.Layout().Shard(slot)), "slot", strconv.Itoa(slot))
		m.all.settleAll()
	}
}

// upheaval changes many keys at once.
func (m *indexModel) upheaval() {
	switch m.r.IntN(5) {
	case 0:
		m.must("SWAPDB", "0", "1")
	case 1:
		m.must("FLUSHDB")
	case 2:
		m.all.ClearShard(m.r.IntN(m.all.Layout().Shards))
	case 3:
		m.reload()
	case 4:
		for i := range m.keys { // the index renumbers its documents
			m.do("DEL", "d:"+strconv.Itoa(i))
		}
	}
}

func (m *indexModel) sweep() {
	var due []Victim
	m.all.Due(m.now, 4, func(db int, key []byte, _ Millis) { due = append(due, Victim{DB: db, Key: slices.Clone(key)}) })
	for _, v := range due {
		m.own(&ExpireDue, v.DB, string(v.Key))
	}
}

// scan returns the documents of a shard.
func (m *indexModel) scan(shard int) (all []scannedDocument) {
	for _, key := range m.must("KEYS", "[de]:*").List {
		if m.all.Layout().firstAncestor(int(m.all.Layout().Key(key.Text).Shard)) != shard ||
			m.readable != nil && !m.readable(key.Text) {
			continue
		}
		d := scannedDocument{key: string(key.Text), fields: m.read(string(key.Text))}
		if d.fields != nil && d.fields["n"] != "none" {
			all = append(all, d)
		}
	}
	return all
}

// read returns the fields of a key, or nil if it has the wrong type.
func (m *indexModel) read(key string) map[string]string {
	command, fields := "HGETALL", map[string]string{}
	if m.json {
		command = "JSON.GET"
	}
	v, _, _ := resp.Decode([]byte(m.do(command, key)))
	switch {
	case v.Err() != "":
		return nil
	case m.json:
		var members map[string]json.RawMessage
		require.NoError(m.t, json.Unmarshal(v.Text, &members))
		for name, value := range members {
			fields[name] = strings.Trim(string(value), `"[]`)
		}
		return fields
	}
	for pair := range slices.Chunk(v.List, 2) {
		fields[string(pair[0].Text)] = string(pair[1].Text)
	}
	if blob, ok := fields["v"]; ok {
		fields["v"] = modelVectors[blob]
	}
	return fields
}

var modelVectors = maps.Collect(func(yield func(string, string) bool) {
	for i := 0; i < 25 && yield(vectorBlob(float32(i/5), float32(i%5)), fmt.Sprint(i/5, i%5)); i++ {
	}
})

// query returns a random query of at most some levels.
func (m *indexModel) query(depth int) modelQuery {
	if depth == 0 || m.r.IntN(3) == 0 {
		return m.term()
	}
	a, b := m.query(depth-1), m.query(depth-1)
	switch m.r.IntN(4) {
	case 0:
		return modelQuery{"-(" + a.text + ")", func(d scannedDocument) bool { return !a.matches(d) }}
	case 1:
		return modelQuery{"(" + a.text + " " + b.text + ")", func(d scannedDocument) bool { return a.matches(d) && b.matches(d) }}
	}
	return modelQuery{"(" + a.text + " | " + b.text + ")", func(d scannedDocument) bool { return a.matches(d) || b.matches(d) }}
}

func (m *indexModel) term() modelQuery {
	tag, other := strings.ToLower(m.pick(modelTags)), strings.ToLower(m.pick(modelTags))
	word, next := strings.ToLower(m.pick(modelWords)), strings.ToLower(m.pick(modelWords))
	low, width, x, y := float64(m.r.IntN(30)-10), float64(m.r.IntN(10)), m.x, m.y
	some := func(field, separator string, test func(string) bool) func(scannedDocument) bool {
		return func(d scannedDocument) bool {
			return slices.ContainsFunc(strings.Split(strings.ToLower(d.fields[field]), separator), test)
		}
	}
	number := func(test func(float64) bool) func(scannedDocument) bool {
		return func(d scannedDocument) bool { n, ok := d.number("n"); return ok && test(n) }
	}
	terms := []modelQuery{
		{"*", func(scannedDocument) bool { return true }},
		{"@t:{" + tag + "}", some("t", ",", func(t string) bool { return t == tag })},
		{"@t:{" + tag + " | " + other + "*}", some("t", ",", func(t string) bool { return t == tag || strings.HasPrefix(t, other) })},
		{"@t:{*e}", some("t", ",", func(t string) bool { return strings.HasSuffix(t, "e") })},
		{word, some("w", " ", func(w string) bool { return strings.TrimSuffix(w, "s") == strings.TrimSuffix(word, "s") })},
		{"@w:" + word + "*", some("w", " ", func(w string) bool { return strings.HasPrefix(w, word) })},
		{"*" + word, some("w", " ", func(w string) bool { return strings.HasSuffix(w, word) })},
		{`"` + word + " " + next + `"`, some("w", "|", func(w string) bool { return strings.Contains(" "+w+" ", " "+word+" "+next+" ") })},
		{fmt.Sprintf("@n:[%v %v]", low, low+width), number(func(n float64) bool { return low <= n && n <= low+width })},
		{fmt.Sprintf("@n:[(%v (%v]", low, low+width), number(func(n float64) bool { return low < n && n < low+width })},
		{fmt.Sprintf("@n!=%v", low), number(func(n float64) bool { return n != low })},
		{"ismissing(@t)", func(d scannedDocument) bool { return d.fields["t"] == "" }},
		{fmt.Sprintf("@v:[VECTOR_RANGE %v $p]", width), func(d scannedDocument) bool { n, ok := d.distance(x, y); return ok && n <= width }},
	}
	return terms[m.r.IntN(len(terms))]
}

// modelSearch is a random FT.SEARCH.
type modelSearch struct {
	modelQuery
	k             int // of KNN; 0: none
	sortBy        string
	descending    bool
	offset, limit int
}

func (m *indexModel) command(s *modelSearch) []string {
	text := s.text
	if s.k > 0 {
		text += fmt.Sprintf("=>[KNN %d @v $p AS distance]", s.k)
	}
	args := []string{"FT.SEARCH", "i", text, "PARAMS", "2", "p", vectorBlob(float32(m.x), float32(m.y)), "DIALECT", "2",
		"LIMIT", strconv.Itoa(s.offset), strconv.Itoa(s.limit), "SCORER", "DOCSCORE", "RETURN", "3", "distance", "t", "w"}
	if s.sortBy != "" {
		args = append(args, "SORTBY", s.sortBy, map[bool]string{false: "ASC", true: "DESC"}[s.descending])
	}
	return args
}

// expect returns the reply to a search among some documents.
func (m *indexModel) expect(s *modelSearch, docs []scannedDocument) string {
	distance := func(d scannedDocument) float64 { n, _ := d.distance(m.x, m.y); return n }
	docs = slices.DeleteFunc(docs, func(d scannedDocument) bool { return !s.matches(d) || s.k > 0 && d.fields["v"] == "" })
	slices.SortFunc(docs, func(a, b scannedDocument) int { return cmp.Compare(a.key, b.key) })
	if s.k > 0 {
		slices.SortStableFunc(docs, func(a, b scannedDocument) int { return cmp.Compare(distance(a), distance(b)) })
		docs = docs[:min(s.k, len(docs))]
	}
	if s.sortBy != "" {
		sign := map[bool]int{false: 1, true: -1}[s.descending]
		slices.SortFunc(docs, func(a, b scannedDocument) int { return cmp.Or(s.order(a, b), sign*cmp.Compare(a.key, b.key)) })
	}
	reply := fmt.Sprintf("[:%d", len(docs))
	for _, d := range docs[min(s.offset, len(docs)):min(s.offset+s.limit, len(docs))] {
		var values []string
		if s.k > 0 {
			values = append(values, fmt.Sprintf(`"distance" "%v"`, distance(d)))
		}
		for _, field := range []string{"t", "w"} {
			if value, ok := d.fields[field]; ok {
				values = append(values, fmt.Sprintf("%q %q", field, value))
			}
		}
		reply += fmt.Sprintf(" %q [%s]", d.key, strings.Join(values, " "))
	}
	return reply + "]"
}

func (s *modelSearch) order(a, b scannedDocument) int {
	x, y := a.fields[s.sortBy], b.fields[s.sortBy]
	order := cmp.Compare(x, y)
	if x == "" || y == "" {
		return -order
	}
	if n, ok := a.number(s.sortBy); ok {
		other, _ := b.number(s.sortBy)
		order = cmp.Compare(n, other)
	}
	if s.descending {
		return -order
	}
	return order
}

// check runs a random search with changes between its slices. Each shard must contribute its state at its last slice.
func (m *indexModel) check(seed uint64) {
	m.x, m.y = m.r.IntN(5), m.r.IntN(5)
	s := &modelSearch{modelQuery: m.query(2), sortBy: m.pick([]string{"", "n", "t"}), descending: m.r.IntN(2) == 0,
		k: max(0, m.r.IntN(16)-8), offset: max(0, m.r.IntN(8)-4), limit: []int{0, 1, 3, 10, 1000}[m.r.IntN(5)]}
	m.readable, m.slice = nil, []int{0, 300, 2000}[m.r.IntN(3)]
	if m.r.IntN(4) == 0 {
		m.readable = func(key []byte) bool { return key[len(key)-1]%2 == 0 }
	}
	byShard := make([][]scannedDocument, m.all.Layout().Shards)
	m.ended = func(shard int) { byShard[shard] = m.scan(shard) }
	changes := 150
	m.between = func() {
		for n := m.r.IntN(8); n > 0 && changes > 0; n, changes = n-1, changes-1 {
			m.change()
		}
		if m.r.IntN(4000) == 0 {
			m.upheaval()
		}
	}
	command := m.command(s)
	got := m.must(command...).String()
	require.Equal(m.t, m.expect(s, slices.Concat(byShard...)), got, "seed %d: %q", seed, command)

	changes = 30
	got = m.must("FT.AGGREGATE", "i", s.text, "GROUPBY", "0", "REDUCE", "COUNT", "0", "AS", "count",
		"REDUCE", "SUM", "1", "n", "AS", "sum", "PARAMS", "2", "p", command[6], "DIALECT", "2").String()
	want, count, sum := "[:0]", 0, 0.0
	for _, d := range slices.Concat(byShard...) {
		if s.matches(d) {
			n, _ := d.number("n")
			count, sum = count+1, sum+n
			want = fmt.Sprintf(`[:1 ["count" "%d" "sum" "%v"]]`, count, sum)
		}
	}
	require.Equal(m.t, want, got, "seed %d: %q", seed, s.text)
}

func TestEachSearchEqualsAScan(t *testing.T) {
	for seed := range uint64(simtest.Rounds(12)) {
		m := &indexModel{indexClient: newIndexClient(t, 1+int(seed%3)), r: rand.New(rand.NewPCG(seed, 0)), json: seed%2 == 1, keys: 60}
		for round := range 40 {
			if round%20 == 0 {
				for range 150 {
					m.store(m.key())
				}
				m.create()
			}
			if round%10 == 7 {
				m.upheaval()
			}
			for range 20 {
				m.change()
			}
			m.check(seed)
		}
	}
}

// The spare hits of a search replace those that are deleted between its slices. If they do not suffice, it must begin again.
func TestASearchReplacesHitsThatAreDeletedBetweenItsSlices(t *testing.T) {
	for query, slice := range map[string]int{"*": 12, "*=>[KNN 1 @v $p]": 2} {
		for deleted := range 2 * 4 { // twice the spare hits
			ic := newIndexClient(t, 1)
			ic.line(documentIndex)
			ic.fillDocuments(0, 60)
			ic.build()
			first := 0
			ic.slice, ic.between = 300, func() {
				for ; ic.slices == slice && first < deleted; first++ {
					ic.do("DEL", "d:"+strconv.Itoa(first))
				}
			}
			reply := ic.must("FT.SEARCH", "i", query, "NOCONTENT", "SORTBY", "n", "LIMIT", "0", "1", "PARAMS", "2", "p", vectorBlob(make([]float32, 32)...))
			require.Equal(t, deleted, first)
			require.Len(t, reply.List, 2, "%s after %d deletions", query, deleted)
			require.Equal(t, "d:"+strconv.Itoa(deleted), string(reply.List[1].Text), query)
		}
	}
}
