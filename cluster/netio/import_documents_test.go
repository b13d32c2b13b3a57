package netio

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/persist/rdb"
	"duva/resp"
)

// These tests have a mock source. Its dumps and replies follow the sources of RedisJSON and RediSearch, and no real server has confirmed them.

// moduleDump returns a dump with values of modules. With indexes it also has separate data of RediSearch, with some numbers and texts.
func moduleDump(t *testing.T, indexes bool, values map[string]*rdb.Module, data ...string) string {
	var enc rdb.Encoder
	b := rdb.AppendHeader(nil, rdb.Header{})
	if indexes {
		const opModuleAux, footer = 247, 10
		aux := &rdb.Module{Name: "ft_index0", Version: 25}
		for _, word := range append([]string{"1"}, data...) {
			field := rdb.ModuleField{Form: rdb.ModuleString, Bytes: []byte(word + "\x00")}
			if n, err := strconv.ParseUint(word, 0, 64); err == nil {
				field = rdb.ModuleField{Form: rdb.ModuleUint, Number: n}
			}
			aux.Fields = append(aux.Fields, field)
		}
		payload := enc.AppendModulePayload(nil, aux)
		b = append(append(b, opModuleAux), payload[1:len(payload)-footer]...)
	}
	for key, m := range values {
		b = enc.AppendModule(b, []byte(key), m, 0)
	}
	var file strings.Builder
	w := rdb.NewWriter(&file, true)
	w.Write(b)
	require.NoError(t, w.Finish())
	return file.String()
}

func document(version int, content string) *rdb.Module {
	return &rdb.Module{Name: "ReJSON-RL", Version: version, Fields: []rdb.ModuleField{{Form: rdb.ModuleString, Bytes: []byte(content)}}}
}

// binaryDocument stands for a document in a form of the future.
var binaryDocument = document(5, "\xa1\x00")

func commands(lines ...string) (stream string) {
	for _, line := range lines {
		stream += request(strings.Fields(line)...)
	}
	return stream
}

// array returns a reply with some others. A text that is no reply becomes a bulk string.
func array(elements ...string) string {
	reply := "*" + strconv.Itoa(len(elements)) + "\r\n"
	for _, e := range elements {
		if !strings.HasSuffix(e, "\r\n") {
			e = bulk(e)
		}
		reply += e
	}
	return reply
}

func (n *testNode) find(index, query string) string {
	return n.ask("FT.SEARCH", index, query, "NOCONTENT", "DIALECT", "2")
}

func TestImportCopiesDocumentsFiltersAndIndexes(t *testing.T) {
	n := startNode(t, "tcp")
	n.ask("BF.ADD", "filter", "old")
	payload, _, err := resp.Decode([]byte(n.ask("DUMP", "filter")))
	require.NoError(t, err)
	n.ask("DEL", "filter")
	in, err := rdb.NewPayloadReader(payload.Text, 1<<20, rdb.Options{Modules: cache.LoadsModule})
	require.NoError(t, err)
	info := array("index_name", "people", "index_options", array(),
		"index_definition", array("key_type", "JSON", "prefixes", array("p:"), "default_score", "1", "indexes_all", "false"),
		"attributes", array(
			array("identifier", "$.name", "attribute", "name", "type", "TAG", "SEPARATOR", "", "CASESENSITIVE"),
			array("identifier", "$.bio", "attribute", "bio", "type", "TEXT", "WEIGHT", "1", "NOSTEM"),
			array("identifier", "$.age", "attribute", "age", "type", "NUMERIC", "SORTABLE", "UNF"),
			array("identifier", "$.v", "attribute", "v", "type", "VECTOR", "algorithm", "HNSW", "data_type", "FLOAT32", "dim", ":2\r\n",
				"distance_metric", "COSINE", "M", ":16\r\n", "ef_construction", ":200\r\n")))
	n.follow(t, &pausedSource{
		dump: moduleDump(t, true, map[string]*rdb.Module{
			"p:1": document(3, `{"name":"Ada","age":35,"v":[1,0]}`), "other": document(3, `{"name":"Ada"}`), "filter": must(in.Next()).Module},
			"1", "people", "0x73", "4", "name", "0x300", "bio", "age", "0", "0"),
		stream: commands("JSON.NUMINCRBY p:1 $.age 1", `JSON.SET p:2 $ {"name":"ada"}`, "BF.ADD filter new", "HSET h:1 t x",
			"_FT._CREATEIFNX brief SCHEMA t TAG", "_FT._DROPINDEXIFX brief _FORCEKEEPDOCS", "FT._DROPINDEXIFX never _FORCEKEEPDOCS",
			"FT._CREATEIFNX hashes SCHEMA old TAG", "FT.CREATE hashes SCHEMA t TAG"),
		replies: map[string]string{"FT._LIST": array("people"), "FT.INFO people": info,
			"FT.INFO name": "-Unknown index name\r\n", "FT.INFO bio": "-bio: no such index\r\n", "FT.INFO age": "-SEARCH_INDEX_NOT_FOUND Index not found: age\r\n"},
	})
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "copied_at_the_end\r\n:0\r\n")
	assert.Equal(t, bulk(`{"name":"Ada","age":36,"v":[1,0]}`), n.ask("JSON.GET", "p:1"))
	assert.Equal(t, array(":1\r\n", ":1\r\n", ":0\r\n"), n.ask("BF.MEXISTS", "filter", "old", "new", "none"))
	assert.Equal(t, array("hashes", "people"), n.ask("FT._LIST"))
	assert.Equal(t, array(":1\r\n", "p:1"), n.find("people", "@name:{Ada}"))
	assert.Equal(t, array(":1\r\n", "p:1"), n.find("people", "@age:[36 36]"))
	assert.Equal(t, array(":1\r\n", "h:1"), n.find("hashes", "@t:{x}"))
}

func TestImportCopiesCBORAliasesAndBloomSettings(t *testing.T) {
	info := array("index_name", "i", "index_definition", array("key_type", "JSON"),
		"attributes", array(array("identifier", "$.t", "attribute", "t", "type", "TAG")))
	dump := moduleDump(t, true, map[string]*rdb.Module{"d": document(4, "\xa1\x61n\x07")}, "1", "i", "0x73", "1", "old")
	// RediSearch 2.10.5 writes these two records for an empty list of dictionaries. A checksum of zero is not checked.
	const dictionaries = "\xf7\x81\xb1\xc7\x6d\xca\x97\xb4\xd0\x01\x02"
	dump = dump[:len(dump)-9] + dictionaries + "\x01\x00" + dictionaries + "\x02\x02\x00\x00\xff" + string(make([]byte, 8))
	n := startNode(t, "tcp")
	n.follow(t, &pausedSource{
		dump: dump,
		stream: commands("_FT._ALTERIFNX i SCHEMA ADD $.t AS t TAG", "_FT._ALTERIFNX i SCHEMA ADD $.n AS n NUMERIC",
			"_FT._ALIASADDIFNX new i", "_FT._ALIASDELIFX gone", "BF.ADD f x", "BF.INSERT g CAPACITY 9 ITEMS x"),
		replies: map[string]string{
			"FT._LIST": array("i"), "FT.INFO i": info, "FT.INFO old": info,
			"CONFIG GET bf-error-rate":       array("bf-error-rate", "0.001"),
			"CONFIG GET bf-initial-size":     array("bf-initial-size", "500"),
			"CONFIG GET bf-expansion-factor": array("bf-expansion-factor", "4"),
		},
	})
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "copied_at_the_end\r\n:0\r\n")
	assert.Equal(t, array(":1\r\n", "d"), n.find("old", "@n==7"))
	assert.Equal(t, array(":1\r\n", "d"), n.find("new", "@n==7"))
	for key, capacity := range map[string]string{"f": "500", "g": "9"} {
		n.ask("BF.INSERT", "like "+key, "CAPACITY", capacity, "ERROR", "0.001", "EXPANSION", "4", "ITEMS", "x")
		assert.Equal(t, n.ask("BF.INFO", "like "+key), n.ask("BF.INFO", key))
	}
}

func TestImportReadsBinaryDocumentsAsText(t *testing.T) {
	// The source has run the whole stream when the import reads the documents, so the increment of "counted" is in its text already.
	s := &pausedSource{
		stream: commands("JSON.NUMINCRBY counted $ 1", "DEL gone", "SET string x"), last: commands("JSON.NUMINCRBY 0 $ 1"),
		replies: map[string]string{
			"PTTL counted": ":500000\r\n", "JSON.GET counted": bulk("7"), "DUMP counted": bulk(string(new(rdb.Encoder).AppendModulePayload(nil, binaryDocument))),
			"PTTL gone": ":-2\r\n", "JSON.GET gone": "$-1\r\n", "DUMP gone": "$-1\r\n",
			"PTTL string": ":-1\r\n", "JSON.GET string": "-Existing key has wrong Redis type\r\n",
		},
	}
	n := startNode(t, "tcp")
	n.ask("SET", "string", "x")
	s.replies["DUMP string"] = n.ask("DUMP", "string")
	n.ask("DEL", "string")
	values := map[string]*rdb.Module{"counted": binaryDocument, "gone": binaryDocument, "string": binaryDocument}
	for i := range 300 {
		key := strconv.Itoa(i)
		values[key], s.replies["PTTL "+key], s.replies["JSON.GET "+key] = binaryDocument, ":-1\r\n", bulk(key)
	}
	s.dump = moduleDump(t, false, values)
	n.follow(t, s)
	assert.Equal(t, bulk("299"), n.ask("JSON.GET", "299"), "before FINISH")
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "copied_at_the_end\r\n:3\r\n")
	assert.Equal(t, bulk("7"), n.ask("JSON.GET", "counted"))
	assert.Regexp(t, `^:[45]\d\d\r`, n.ask("TTL", "counted"))
	assert.Equal(t, bulk("1"), n.ask("JSON.GET", "0"), "a later command runs here")
	assert.Equal(t, bulk("x"), n.ask("GET", "string"))
	assert.Equal(t, ":302\r\n", n.ask("DBSIZE"))
}

func TestImportNamesTheDocumentsAndIndexesThatItCannotCopy(t *testing.T) {
	indexes := moduleDump(t, true, nil)
	index := func(rule, field string) map[string]string {
		return map[string]string{"FT._LIST": array("i"), "FT.INFO i": array("index_definition", array(strings.Fields("key_type HASH "+rule)...),
			"attributes", array(array("identifier", "f", "attribute", "f", "type", field)))}
	}
	for want, s := range map[string]*pausedSource{
		"GEOSHAPE":                         {dump: indexes, replies: index("", "GEOSHAPE")},
		"FILTER":                           {dump: indexes, replies: index("filter @f>1", "NUMERIC")},
		"module ft_index0 1":               {dump: indexes, replies: map[string]string{"FT._LIST": "-NOPERM\r\n"}},
		"alias current 1":                  {dump: moduleDump(t, true, nil, "1", "i", "0x73", "0", "1", "current"), replies: index("", "TAG")},
		"possibly aliases (NOPERM) 1":      {dump: moduleDump(t, true, nil, "1", "f"), replies: map[string]string{"FT.INFO f": "-NOPERM\r\n"}},
		"synonyms of i 1":                  {dump: moduleDump(t, true, nil, "1", "i", "0x173", "0", "0"), replies: index("", "TAG")},
		"TEMPORARY of i 1":                 {dump: moduleDump(t, true, nil, "1", "i", "0x273", "60000", "0"), replies: index("", "TAG")},
		"ft.aliasupdate 1, ft.synupdate 1": {stream: commands("_FT._ALIASADDIFNX current i", "FT.SYNUPDATE i group a b")},
		"ft.alter 1":                       {stream: commands("_FT._ALTERIFNX i SCHEMA ADD f TAG")},
		"ft.dropindex 1":                   {stream: commands("FT.DROPINDEX i DD")},
	} {
		n := startNode(t, "tcp")
		n.follow(t, s)
		assert.Contains(t, n.ask("IMPORT", "STATUS"), want)
		assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "FINISH FORCE leaves them out", want)
		assert.Contains(t, n.ask("IMPORT", "FINISH", "60000", "FORCE"), "copied_at_the_end", want)
	}
	binary := moduleDump(t, false, map[string]*rdb.Module{"d": binaryDocument})
	for want, s := range map[string]*pausedSource{
		`no key has changed: the index "i" exists here already`: {dump: indexes, replies: index("", "TAG")},
		`key "d": refused: NOPERM`:                              {dump: binary, replies: map[string]string{"PTTL d": ":-1\r\n", "JSON.GET d": "-NOPERM User prototype\r\n"}},
	} {
		n := startNode(t, "tcp")
		n.ask("FT.CREATE", "i", "SCHEMA", "own", "TAG")
		n.beginImport(t, s)
		n.log.wait(t, "import failed")
		assert.Contains(t, n.ask("IMPORT", "STATUS"), want)
	}
}

func TestABackupHasDocumentsFiltersAndIndexes(t *testing.T) {
	simtest.Slow(t)
	from := startNode(t, "tcp")
	from.ask("FT.CREATE", "i", "ON", "JSON", "SCHEMA", "$.t", "AS", "t", "TAG")
	from.ask("JSON.SET", "d", "$", `{"t":"x","n":1.10}`)
	from.ask("JSON.SET", "long", "$", `"`+strings.Repeat("x", 3<<20)+`"`)
	from.ask("BF.ADD", "filter", "a")
	_, file := startHTTP(t, from).get("/api/backup")

	to := startNode(t, "tcp", "--dir", t.TempDir(), "--maxmemory", "2mb", "--proto-max-bulk-len", "1mb")
	w := startHTTP(t, to)
	refused := func(file, want string) {
		t.Helper()
		status, text := w.put("/api/restore", file)
		assert.Equal(t, http.StatusConflict, status)
		assert.Contains(t, text, want)
		assert.Equal(t, ":0\r\n", to.ask("DBSIZE"), want)
	}
	refused(moduleDump(t, false, map[string]*rdb.Module{"d": binaryDocument, "e": document(3, "1")}), `key "d": the JSON document has a binary form`)
	refused(moduleDump(t, true, nil), "search indexes in an unknown encoding (version 25)")
	refused(file, "The restored keys were deleted again")
	assert.Equal(t, array(), to.ask("FT._LIST"))
	to.ask("CONFIG", "SET", "maxmemory", "0")
	to.ask("FT.CREATE", "i", "SCHEMA", "own", "TAG")
	refused(file, `the index "i" exists here already`)

	_, text := w.put("/api/restore?replace", file)
	assert.Equal(t, "restored 3 keys\n", text)
	assert.Equal(t, array(":1\r\n", "d"), to.find("i", "@t:{x}"))
	assert.Equal(t, bulk(`{"t":"x","n":1.10}`), to.ask("JSON.GET", "d"))
	assert.True(t, from.ask("JSON.GET", "long") == to.ask("JSON.GET", "long"))
	assert.Equal(t, from.ask("DUMP", "filter"), to.ask("DUMP", "filter"))
}
