package cache

import (
	"strconv"

	"duva/cache/json"
	"duva/resp"
)

var jsonType = dataType{
	number: 0, bytes: json.Type, noun: "a JSON document", level: 4,
	group: "json", category: "json", module: "ReJSON", commands: jsonCommands,
}

const jsonLinear = "O(N) where N is the size of the document"

// jsonCommands defines the JSON commands. Since holds the Redis version that first bundled RedisJSON.
var jsonCommands = []Command{
	{Name: "json.arrappend", Syntax: "key path value [value ...]", Flags: Write | DenyOOM, Long: true,
		KeyAccess: "RW access insert", Run: moduleRun(json.ArrAppend), growth: moduleGrowth(json.Growth),
		Since: "8.0.0", Complexity: jsonLinear, Summary: "Appends values to the arrays at a path"},
	{Name: "json.arrindex", Syntax: "key path value [start [stop]]", Flags: ReadOnly, Long: true,
		KeyAccess: "RO access", Run: moduleRun(json.ArrIndex),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Returns the first index of a value in the arrays at a path"},
	{Name: "json.arrinsert", Syntax: "key path index value [value ...]", Flags: Write | DenyOOM, Long: true,
		KeyAccess: "RW access insert", Run: moduleRun(json.ArrInsert), growth: moduleGrowth(json.Growth),
		Since: "8.0.0", Complexity: jsonLinear, Summary: "Inserts values into the arrays at a path"},
	{Name: "json.arrlen", Syntax: "key [path]", Flags: ReadOnly, Long: true,
		KeyAccess: "RO access", Run: moduleRun(json.ArrLen),
		Since: "8.0.0", Complexity: jsonLinear, Summary: "Returns the lengths of the arrays at a path"},
	{Name: "json.arrpop", Syntax: "key [path [index]]", Flags: Write, Long: true,
		KeyAccess: "RW access delete", Run: moduleRun(json.ArrPop),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Removes and returns one element of each array at a path"},
	{Name: "json.arrtrim", Syntax: "key path start stop", Flags: Write, Long: true,
		KeyAccess: "RW access delete", Run: moduleRun(json.ArrTrim),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Keeps only a range of the elements of the arrays at a path"},
	{Name: "json.clear", Syntax: "key [path]", Flags: Write, Long: true,
		KeyAccess: "RW access delete", Run: moduleRun(json.Clear),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Empties the arrays and objects at a path, and sets the numbers to 0"},
	{Name: "json.debug", Scope: ScopeSession,
		Since: "8.0.0", Summary: "Returns information about how a JSON document is stored",
		Sub: []*Command{
			{Name: "json.debug|help", Flags: Loading | Stale, Run: runJSONDebugHelp,
				Complexity: "O(1)", Summary: "Returns help about the subcommands"},
			{Name: "json.debug|memory", Syntax: "key [path]", Flags: ReadOnly, Long: true,
				KeyAccess: "RO access", Run: moduleRun(json.DebugMemory),
				Complexity: jsonLinear, Summary: "Returns the sizes in bytes of the values at a path"},
		}},
	{Name: "json.del", Syntax: "key [path]", Flags: Write, Long: true,
		KeyAccess: "RW access delete", Run: moduleRun(json.Del),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Deletes the values at a path, or the key if the path is the root"},
	{Name: "json.forget", Syntax: "key [path]", Flags: Write, Long: true,
		KeyAccess: "RW access delete", Run: moduleRun(json.Del),
		Since: "8.0.0", Complexity: jsonLinear, Summary: "Deletes the values at a path, like JSON.DEL"},
	// JSON.GET is not marked Long, because reading the whole document is quick. It asks to run in slices only when it
	// has to scan the document.
	{Name: "json.get", Syntax: "key [INDENT indent] [NEWLINE newline] [SPACE space] [path ...]", Flags: ReadOnly,
		KeyAccess: "RO access", Run: runJSONGet,
		Since: "8.0.0", Complexity: jsonLinear, Summary: "Returns the values at paths as JSON text"},
	{Name: "json.merge", Syntax: "key path value", Flags: Write | DenyOOM, Long: true, KeyAccess: "RW access update",
		Run: moduleRun(json.Merge), growth: moduleGrowth(json.Growth),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Applies a merge patch (RFC 7396) to the values at a path"},
	{Name: "json.mget", Syntax: "key [key ...] path", Flags: ReadOnly, Long: true,
		KeyAccess: "RO access", Run: moduleRun(json.MGet),
		Since: "8.0.0", Complexity: "O(N) where N is the size of all documents",
		Summary: "Returns the values at a path in several documents"},
	{Name: "json.mset", Syntax: "key path value [key path value ...]", Flags: Write | DenyOOM, Long: true,
		KeyAccess: "RW access update", Run: moduleRun(json.MSet), growth: moduleGrowth(json.MSetGrowth),
		Since: "8.0.0", Complexity: "O(N) where N is the size of all documents",
		Summary: "Sets values in several documents, all or none"},
	{Name: "json.numincrby", Syntax: "key path value:double", Flags: Write | DenyOOM, Long: true,
		KeyAccess: "RW access update", Run: moduleRun(json.NumIncrBy),
		Since: "8.0.0", Complexity: jsonLinear, Summary: "Adds to the numbers at a path"},
	{Name: "json.nummultby", Syntax: "key path value:double", Flags: Write | DenyOOM, Long: true,
		KeyAccess: "RW access update", Run: moduleRun(json.NumMultBy),
		Since: "8.0.0", Complexity: jsonLinear, Summary: "Multiplies the numbers at a path"},
	{Name: "json.numpowby", Syntax: "key path value:double", Flags: Write | DenyOOM, Level: 5, Long: true,
		KeyAccess: "RW access update", Run: moduleRun(json.NumPowBy),
		Since: "8.0.0", Complexity: jsonLinear, Summary: "Raises the numbers at a path to a power"},
	{Name: "json.objkeys", Syntax: "key [path]", Flags: ReadOnly, Long: true,
		KeyAccess: "RO access", Run: moduleRun(json.ObjKeys),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Returns the names of the members of the objects at a path"},
	{Name: "json.objlen", Syntax: "key [path]", Flags: ReadOnly, Long: true,
		KeyAccess: "RO access", Run: moduleRun(json.ObjLen),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Returns the numbers of members of the objects at a path"},
	{Name: "json.resp", Syntax: "key [path]", Flags: ReadOnly, Long: true,
		KeyAccess: "RO access", Run: moduleRun(json.Resp),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Returns the values at a path as nested replies"},
	{Name: "json.set", Syntax: "key path value [NX|XX]", Flags: Write | DenyOOM, Long: true,
		KeyAccess: "RW access update", Run: moduleRun(json.Set), growth: moduleGrowth(json.Growth),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Stores a JSON document, or sets the values at a path in one"},
	{Name: "json.strappend", Syntax: "key [path] value", Flags: Write | DenyOOM, Long: true,
		KeyAccess: "RW access insert", Run: moduleRun(json.StrAppend), growth: moduleGrowth(json.Growth),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Appends a JSON string to the strings at a path"},
	{Name: "json.strlen", Syntax: "key [path]", Flags: ReadOnly, Long: true,
		KeyAccess: "RO access", Run: moduleRun(json.StrLen),
		Since: "8.0.0", Complexity: jsonLinear,
		Summary: "Returns the lengths in bytes of the strings at a path"},
	{Name: "json.toggle", Syntax: "key [path]", Flags: Write | DenyOOM, Long: true,
		KeyAccess: "RW access update", Run: moduleRun(json.Toggle),
		Since: "8.0.0", Complexity: jsonLinear, Summary: "Negates the booleans at a path"},
	{Name: "json.type", Syntax: "key [path]", Flags: ReadOnly, Long: true,
		KeyAccess: "RO access", Run: moduleRun(json.TypeOf),
		Since: "8.0.0", Complexity: jsonLinear, Summary: "Returns the types of the values at a path"},
}

// JSONTarget is a place in a document that a write changes.
type JSONTarget = json.Target

// JSONTargets returns the places that a path stands for in a document, which is a reply of JSON.GET.
func JSONTargets(doc, path []byte) ([]JSONTarget, error) { return json.Targets(doc, path) }

// JSONDiffersInRedis reports whether a JSON write may have another effect in Redis. name must be lowercase.
func JSONDiffersInRedis(name string, args [][]byte) bool { return json.DiffersInRedis(name, args) }

func runJSONDebugHelp(_ *Space, c *Call) {
	AppendHelp(c.Reply, "JSON.DEBUG",
		"MEMORY <key> [<path>]",
		"    Return the size in bytes of the values at <path>, by default of the document.")
}

var runJSONGetPaths = moduleRun(json.Get)

// runJSONGet is a fast path for reading a whole document, which it returns as GET returns a string (wrapped in an array
// for the path $). This is the most common JSON command, and going through the module interface would double its cost.
func runJSONGet(s *Space, c *Call) {
	wrapped := len(c.Args) == 3 && string(c.Args[2]) == "$"
	if !wrapped && (len(c.Args) > 3 || len(c.Args) == 3 && string(c.Args[2]) != ".") {
		runJSONGetPaths(s, c)
		return
	}
	it, found := s.lookupRead(c, &c.Keys[0])
	if !found {
		c.Reply.Null()
		return
	}
	switch text, ok := it.moduleBytes(json.Type); {
	case !ok:
		c.Reply.Error(errWrongType)
	case !wrapped && len(text) < resp.BlobBytes:
		c.Reply.Bulk(text)
	case !wrapped:
		it.appendRange(c.Reply, 1, 1+len(text))
	case len(text) >= resp.BlobBytes && it.shared() != nil:
		c.Reply.Blobs([][]byte{jsonBrackets[:1], text, jsonBrackets[1:]})
	default:
		var head [24]byte
		c.Reply.Raw(append(strconv.AppendInt(append(head[:0], '$'), int64(len(text)+2), 10), "\r\n["...))
		c.Reply.BulkPiece(text)
		c.Reply.Raw([]byte("]\r\n"))
	}
}

var jsonBrackets = []byte("[]")
