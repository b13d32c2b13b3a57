package node

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/level"
	"duva/cluster/node/handler"
	"duva/cluster/node/indexset"
	"duva/cluster/session/trait"
	"duva/config"
	"duva/resp"
)

// Errors for using a database other than 0. The one for FT.CREATE starts with the same words as in Redis.
const (
	errCreateElsewhere = "Cannot create index on db != 0: send SELECT 0"
	errIndexElsewhere  = "ERR indexes cover only database 0: send SELECT 0"
)

// dropBatchSize is the number of keys that FT.DROPINDEX DD looks up per search.
const dropBatchSize = 10_000

// replyFunc completes a command with err, or with the reply that write appends if err is nil.
type replyFunc func(err error, write func(*resp.Reply))

// laterReply is like Client.later, for the search commands.
func (c *Client) laterReply() replyFunc {
	reply := c.later()
	return func(err error, write func(*resp.Reply)) {
		if errors.As(err, new(indexset.Refusal)) {
			reply(handler.ErrorOr("", err, write))
		} else {
			reply(handler.ErrorOr("ERR ", err, write))
		}
	}
}

// laterDone is like laterReply, for a command that replies OK.
func (c *Client) laterDone() func(error) {
	reply := c.laterReply()
	return func(err error) { reply(err, (*resp.Reply).OK) }
}

// inDatabaseZero wraps run so that it replies with refusal in any database other than 0.
func inDatabaseZero(refusal string, run func(*nodeActor, *Client, *cache.Call)) func(*nodeActor, *Client, *cache.Call) {
	return func(a *nodeActor, c *Client, call *cache.Call) {
		if call.DB != 0 {
			call.Reply.Error(refusal)
			return
		}
		run(a, c, call)
	}
}

// changeIndexes changes the index definitions on behalf of a command that replies OK.
func (c *Client) changeIndexes(call *cache.Call, change indexset.Change) {
	done, change := c.laterDone(), change.Guarded(c.indexGuard(call.Cmd, call.Args[1]))
	c.node.indexes.refresh(func(err error) { // don't reject the change based on stale definitions
		if err != nil {
			done(err)
			return
		}
		c.node.indexes.change(change, done)
	})
}

// indexGuard returns a function that rejects an index unless the client may write all keys with that index's prefixes.
// This keeps a user from dropping another application's index, or from spending memory on its keys. The function is
// safe for concurrent use.
func (c *Client) indexGuard(cmd *cache.Command, name []byte) func(*indexset.Definition) error {
	user, args := c.sess.User(), [][]byte{[]byte(cmd.Name), bytes.Clone(name)}
	return func(d *indexset.Definition) error {
		if user == nil || d == nil {
			return nil
		}
		for _, prefix := range d.Prefixes() {
			if !user.WritesPrefix(cmd, args, prefix) {
				return indexset.Refusal(fmt.Sprintf(
					"NOPERM User %s may not write all keys with the prefix %.100q, which the index covers",
					user.Name(), prefix))
			}
		}
		return nil
	}
}

// ftCreate implements FT.CREATE index [options] SCHEMA field type ...
func ftCreate(a *nodeActor, c *Client, call *cache.Call) {
	d, err := indexset.Define(call.Args)
	if err == nil {
		err = c.indexGuard(call.Cmd, call.Args[1])(d)
	}
	switch {
	case err != nil:
		call.Reply.Error(err.Error())
	case a.node.full():
		call.Reply.Error(cache.ErrMemory)
	default:
		c.changeIndexes(call, func(present *indexset.Set) (*indexset.Set, error) { return present.With(d) })
	}
}

// ftDropIndex implements FT.DROPINDEX index and FT.DROP index KEEPDOCS. For the forms that delete the keys, the session
// first does that, and then runs FT.DROPINDEX index.
func ftDropIndex(_ *nodeActor, c *Client, call *cache.Call) {
	keeps := "" // redis-py 4.6 to 5.3 sends "" in place of DD
	if call.Cmd.Name == "ft.drop" {
		keeps = "keepdocs"
	}
	if len(call.Args) > 3 || len(call.Args) == 3 && !cache.Is(call.Args[2], keeps) {
		call.Reply.Error(cache.ErrSyntax)
		return
	}
	name := string(call.Args[1])
	oldPeer := c.sess.Relays() && c.node.level() < level.Explain // its IMPORT expects exactly indexset.ErrUnknown
	c.changeIndexes(call, func(present *indexset.Set) (*indexset.Set, error) {
		next, err := present.Without(name)
		if oldPeer {
			return next, err
		}
		return next, unknownToDrop(err)
	})
}

// unknownToDrop replaces indexset.ErrUnknown with the error that a command that drops an index returns instead.
func unknownToDrop(err error) error {
	if errors.Is(err, indexset.ErrUnknown) {
		return indexset.ErrUnknownToDrop
	}
	return err
}

// ftEdit implements FT.ALTER, FT.ALIASADD, FT.ALIASUPDATE and FT.ALIASDEL.
func ftEdit(a *nodeActor, c *Client, call *cache.Call) {
	if call.Cmd.Flags&cache.DenyOOM != 0 && a.node.full() {
		call.Reply.Error(cache.ErrMemory)
		return
	}
	// Copy the arguments, because the change may outlive the reply.
	args, _, _ := resp.CutCommand(nil, resp.AppendCommand(nil, call.Args...))
	c.changeIndexes(call, func(present *indexset.Set) (*indexset.Set, error) { return present.Edited(args) })
}

// ftList implements FT._LIST.
func ftList(a *nodeActor, c *Client, call *cache.Call) {
	if call.DB != 0 {
		call.Reply.Set(0)
		return
	}
	reply := c.laterReply()
	a.node.indexes.refresh(func(err error) {
		all := a.node.indexes.set.Load().All()
		reply(err, func(r *resp.Reply) {
			r.Set(len(all))
			for _, d := range all {
				r.BulkString(d.Name())
			}
		})
	})
}

// ftSearch implements FT.SEARCH, FT.HYBRID, FT.TAGVALS, FT.INFO, FT.EXPLAIN, FT.EXPLAINCLI and FT.PROFILE.
func ftSearch(_ *nodeActor, c *Client, call *cache.Call) {
	c.query(call.Cmd, call.Args, (*cache.Query).Reply)
}

// ftPart runs one part of another command. Only other nodes, and commands that a session has divided into parts, may
// send it.
//
//	FT._PART ROUND ...     runs one round of a query on some shards for another node; see query.part
//	FT._PART CURSOR owner  runs FT.CURSOR with the remaining arguments, if this node has the cursor
//	FT._PART TTL index     returns the nanoseconds until a TEMPORARY index expires on this node
//	FT._PART KEYS index    returns the number of keys in an index that the user may drop, and a batch of them
//	FT._PART FLUSH         drops all indexes, and returns how many there were
func ftPart(a *nodeActor, c *Client, call *cache.Call) {
	x := &a.node.indexes
	switch args, fromPeer := call.Args, c.sess.Relays() && c.sess.User() == nil; {
	case fromPeer && cache.Is(args[1], "round") && len(args) > 2:
		c.searchForPeer(args[2], args[3:])
	case fromPeer && cache.Is(args[1], "cursor") && len(args) > 5:
		if !x.cursors.use(string(args[2]), args[3:], call.Reply) {
			call.Reply.Error(string(errNoCursor))
		}
	case fromPeer && cache.Is(args[1], "ttl") && len(args) == 3:
		call.Reply.Int(int64(x.expiry.timeLeft(x.set.Load().Get(string(args[2])))))
	case c.sess.Divided() && cache.Is(args[1], "keys") && call.DB != 0:
		call.Reply.Error(errIndexElsewhere)
	case c.sess.Divided() && cache.Is(args[1], "keys"):
		search := bytes.Fields([]byte("FT.SEARCH index * NOCONTENT LIMIT 0 " + strconv.Itoa(dropBatchSize)))
		search[1] = args[2]
		c.query(a.node.shared.Table.Lookup([]byte("ft.dropindex")), search,
			func(result *cache.Query, r *resp.Reply, took time.Duration) {
				flat := resp.Reply{Proto: 2}
				result.Reply(&flat, took)
				r.Raw(flat.AppendTo(nil))
			})
	case c.sess.Divided() && cache.Is(args[1], "flush"):
		reply := c.laterReply()
		x.dropAll(func(dropped int, err error) {
			reply(err, func(r *resp.Reply) { r.Int(int64(dropped)) })
		})
	default:
		call.Reply.Error("ERR only the server itself sends this command")
	}
}

// dropFlushedIndexes drops the indexes after a transaction that contained a flush.
func (c *Client) dropFlushedIndexes(w *work) {
	c.node.holdNode(0, func() {
		c.node.indexes.dropAll(func(_ int, err error) {
			w.round.Flushed(err == nil)
			c.join.Done()
		})
	})
}

// dropAll drops all indexes for a flush. In a cluster, this needs a leader even if this node knows of no indexes.
func (x *indexes) dropAll(done func(dropped int, err error)) {
	x.refresh(func(err error) {
		count := len(x.set.Load().All())
		if err != nil || count == 0 {
			done(0, err)
			return
		}
		none := func(*indexset.Set) (*indexset.Set, error) { return new(indexset.Set), nil }
		x.change(none, func(err error) { done(count, err) })
	})
}

func infoSearch(a *nodeActor, w *facts) {
	w.add("search_number_of_indexes", len(a.node.indexes.set.Load().All()))
	w.add("search_used_memory_indexes", w.stats.IndexBytes)
}

// dangerousSearch has the categories of the commands that drop an index. A row's own categories replace its group's.
var dangerousSearch = cache.CategoryNamed([]byte("search")) | cache.CategoryDangerous

// searchRow completes the definition of a search command. These commands are not allowed in scripts, because replicas
// would not agree on the index definitions.
func searchRow(run func(*nodeActor, *Client, *cache.Call), row cache.Command) command {
	row.Group, row.Since = "search", "8.0.0"
	if !row.Internal { // a flush uses FT._PART at every feature level
		row.Level = max(row.Level, level.Indexes)
	}
	row.Flags |= cache.NoScript | cache.NoMulti
	return command{run: run, Command: row}
}

// queryRow is like searchRow, for a command that only reads an index. Such a command is allowed in transactions.
func queryRow(run func(*nodeActor, *Client, *cache.Call), row cache.Command) command {
	c := searchRow(inDatabaseZero(errIndexElsewhere, run), row)
	c.Flags = cache.ReadOnly | cache.NoScript
	return c
}

// explainRow returns the definition of FT.EXPLAIN or FT.EXPLAINCLI.
func explainRow(name, summary string) command {
	return queryRow(ftSearch, cache.Command{Name: name, Summary: summary, Level: level.Explain,
		Complexity: "O(N) where N is the length of the query", Traits: trait.AllNodes | trait.TakesDialect,
		Syntax: "index:string query:string [option:string [option:string ...]]"})
}

// editRow is like searchRow, for a command implemented by ftEdit.
func editRow(row cache.Command) command {
	row.Level, row.Flags, row.Complexity = level.Ranking, row.Flags|cache.Write, "O(K) where K is the number of fields"
	return searchRow(inDatabaseZero(errIndexElsewhere, ftEdit), row)
}

// searchCommands are the commands for search indexes.
var searchCommands = []command{
	queryRow(ftAggregate, cache.Command{Name: "ft.aggregate", Level: level.Ranking,
		Complexity: "O(N) where N is the number of matching keys", Traits: trait.AllShards | trait.TakesDialect,
		Summary: "Groups, computes, filters and sorts the values of the keys that match a query.",
		Syntax:  "index:string query:string [step:string [step:string ...]]"}),
	editRow(cache.Command{Name: "ft.aliasadd", Syntax: "alias:string index:string",
		Traits: trait.AllNodes | trait.Audited, Summary: "Gives an index another name."}),
	editRow(cache.Command{Name: "ft.aliasdel", Traits: trait.AllNodes | trait.Audited, Syntax: "alias:string",
		Summary: "Deletes an alias of an index."}),
	editRow(cache.Command{Name: "ft.aliasupdate", Syntax: "alias:string index:string",
		Traits: trait.AllNodes | trait.Audited, Summary: "Adds an alias, or moves it to another index."}),
	editRow(cache.Command{Name: "ft.alter", Flags: cache.DenyOOM, Arity: -6,
		Syntax: "index:string SCHEMA ADD definition:string [definition:string ...]",
		Traits: trait.AllNodes | trait.Audited, Summary: "Adds fields to an index, and builds it again."}),
	{run: ftConfig, shards: true, Name: "ft.config", Group: "search", Since: "8.0.0",
		Flags: configFlags | cache.NoMulti, Level: level.Facets, Complexity: "O(1)",
		Tips:    "request_policy:all_nodes response_policy:all_succeeded",
		Summary: "Returns or changes DEFAULT_DIALECT or TIMEOUT (search-default-dialect and search-timeout).",
		Traits:  trait.ThisNode | trait.Audited, Syntax: "<GET|SET> option:string [value]"},
	searchRow(ftCursor, cache.Command{Name: "ft.cursor", Level: level.Ranking, Flags: cache.ReadOnly,
		Complexity: "O(N) where N is the number of rows returned", Traits: trait.AllShards,
		Summary: "Reads the next rows of an aggregation, or drops them.",
		Syntax:  "<READ|DEL> index:string cursor:integer [COUNT count]"}),
	queryRow(ftSearch, cache.Command{Name: "ft.hybrid", Level: level.Ranking,
		Complexity: "O(N) where N is the number of keys in the index",
		Summary:    "Joins the best matches of a query with the nearest vectors.",
		Syntax: "index:string [queries:integer] SEARCH query:string VSIM field vector:string " +
			"[option:string [option:string ...]]", Traits: trait.AllShards}),
	searchRow(inDatabaseZero(errCreateElsewhere, ftCreate), cache.Command{Name: "ft.create",
		Flags: cache.Write | cache.DenyOOM, Arity: -5,
		Complexity: "O(K) where K is the number of fields; the existing keys are indexed in the background",
		Summary:    "Creates an index of the hashes or JSON documents whose keys have certain prefixes.",
		Traits:     trait.AllNodes | trait.Audited,
		Syntax:     "index:string [ON <HASH|JSON>] [PREFIX count prefix:string [prefix:string ...]] SCHEMA definition:string [definition:string ...]"}),
	searchRow(inDatabaseZero(errIndexElsewhere, ftDropIndex), cache.Command{Name: "ft.drop", Flags: cache.Write,
		Level: level.Explain, Categories: dangerousSearch, Traits: trait.AllShards | trait.Audited,
		Complexity: "O(N) where N is the number of keys in the index, or O(1) with KEEPDOCS",
		Summary:    "Deletes an index, and without KEEPDOCS also its keys.", Syntax: "index:string [KEEPDOCS]"}),
	searchRow(inDatabaseZero(errIndexElsewhere, ftDropIndex), cache.Command{Name: "ft.dropindex", Flags: cache.Write,
		Categories: dangerousSearch,
		Complexity: "O(1), or with DD O(N) where N is the number of keys in the index",
		Traits:     trait.AllShards | trait.Audited,
		Summary:    "Deletes an index, and with DD also its keys.", Syntax: "index:string [DD]"}),
	explainRow("ft.explain", "Shows how a query is parsed."),
	explainRow("ft.explaincli", "Shows how a query is parsed, as an array of lines."),
	queryRow(ftSearch, cache.Command{Name: "ft.info", Complexity: "O(1), or O(N) for a user who may not read all keys",
		Traits: trait.AllShards, Summary: "Returns the definition of an index and the number of its keys.",
		Syntax: "index:string"}),
	searchRow(ftList, cache.Command{Name: "ft._list", Flags: cache.ReadOnly,
		Complexity: "O(N) where N is the number of indexes",
		Traits:     trait.AllNodes, Summary: "Returns the names of all indexes."}),
	searchRow(ftPart, cache.Command{Name: "ft._part", Flags: cache.SkipMonitor, Internal: true,
		Complexity: "O(N) where N is the number of matching keys",
		Traits:     trait.ThisNode,
		Summary:    "Runs a part of a command about indexes. Only the server itself sends it.",
		Syntax:     "argument:string [argument:string ...]"}),
	queryRow(ftSearch, cache.Command{Name: "ft.profile", Level: level.Explain,
		Complexity: "O(N) where N is the number of matching keys", Traits: trait.AllShards | trait.TakesDialect,
		Summary: "Runs a search or an aggregation, and reports its time and the number of keys that it tested.",
		Syntax:  "index:string <SEARCH|AGGREGATE|HYBRID> [LIMITED] QUERY query:string [option:string [option:string ...]]"}),
	queryRow(ftSearch, cache.Command{Name: "ft.search", Complexity: "O(N) where N is the number of matching keys",
		Summary: "Returns the keys of an index that match a query, with their contents.",
		Traits:  trait.AllShards | trait.TakesDialect,
		Syntax: "index:string query:string [NOCONTENT] [WITHSCORES] [RETURN count field [field ...]] [SORTBY sortby:string [ASC|DESC]] [LIMIT offset num:integer] " +
			"[TIMEOUT timeout:integer] [PARAMS nargs:integer name value [name value ...]] [DIALECT dialect:integer]"}),
	queryRow(ftSearch, cache.Command{Name: "ft.tagvals", Level: level.Facets,
		Complexity: "O(N) where N is the number of keys in the index", Traits: trait.AllShards,
		Summary: "Returns the distinct tags of a field.", Syntax: "index:string field"}),
}

// searchOption is one of FT.CONFIG's names for a setting.
type searchOption struct {
	name, setting string
	value         func(*config.Config) int64
}

var searchOptions = []searchOption{
	{"DEFAULT_DIALECT", "search-default-dialect", func(c *config.Config) int64 { return c.SearchDialect }},
	{"TIMEOUT", "search-timeout", func(c *config.Config) int64 { return c.SearchTimeout }},
}

// ftConfig implements FT.CONFIG GET option and FT.CONFIG SET option value.
func ftConfig(a *nodeActor, c *Client, call *cache.Call) {
	args, r := call.Args, call.Reply
	gets, sets := len(args) == 3 && cache.Is(args[1], "get"), len(args) == 4 && cache.Is(args[1], "set")
	named := slices.DeleteFunc(slices.Clone(searchOptions), func(o searchOption) bool {
		return !bytes.EqualFold(args[2], []byte(o.name)) && (sets || string(args[2]) != "*")
	})
	switch {
	case sets && len(named) > 0:
		call.Args = [][]byte{args[0], args[1], []byte(named[0].setting), args[3]}
		configSet(a, c, call)
		call.Args = args
	case sets:
		r.Error("ERR Invalid option: want DEFAULT_DIALECT or TIMEOUT")
	case gets:
		if r.Proto == 3 {
			r.Map(len(named))
		} else {
			r.Array(len(named))
		}
		for _, o := range named {
			if r.Proto != 3 {
				r.Array(2)
			}
			r.BulkString(o.name)
			r.BulkString(strconv.FormatInt(o.value(a.node.Config()), 10))
		}
	default:
		r.Error(cache.ErrSyntax)
	}
}

// withDialect inserts the default dialect as the query's first option, where an explicit DIALECT overrides it. All
// shards then parse the query the same way, regardless of their nodes' settings.
func withDialect(cfg *config.Config, cmd *cache.Command, args [][]byte) [][]byte {
	dialect := cfg.SearchDialect
	if dialect <= 1 || !cmd.Has(trait.TakesDialect) {
		return args
	}
	options := 3
	if cmd.Name == "ft.profile" { // the query follows QUERY
		if cache.Is(args[2], "hybrid") { // it has only one dialect
			return args
		}
		options += slices.IndexFunc(args[2:], func(arg []byte) bool { return cache.Is(arg, "query") }) + 1
	}
	if options > len(args) {
		return args
	}
	option := [][]byte{[]byte("DIALECT"), strconv.AppendInt(nil, dialect, 10)}
	return slices.Concat(args[:options], option, args[options:])
}
