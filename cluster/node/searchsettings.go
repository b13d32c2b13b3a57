package node

import (
	"bytes"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/internal/command/trait"
)

// dialectOption is the name that FT.CONFIG has for the setting search-default-dialect.
const dialectOption = "DEFAULT_DIALECT"

// ftConfig: FT.CONFIG GET option, and FT.CONFIG SET option value
func ftConfig(a *nodeActor, c *Client, call *cache.Call) {
	args, r := call.Args, call.Reply
	gets, sets := len(args) == 3 && cache.Is(args[1], "get"), len(args) == 4 && cache.Is(args[1], "set")
	switch known := bytes.EqualFold(args[2], []byte(dialectOption)); {
	case sets && known:
		call.Args = [][]byte{args[0], args[1], []byte("search-default-dialect"), args[3]}
		configSet(a, c, call)
		call.Args = args
	case sets:
		r.Error("ERR Invalid option: the only one is " + dialectOption)
	case gets && (known || string(args[2]) == "*"):
		if r.Proto != 3 {
			r.Array(1) // each pair is an array of its own
		}
		r.Map(1)
		r.BulkString(dialectOption)
		r.BulkString(strconv.FormatInt(a.node.Config().SearchDialect, 10))
	case gets:
		r.Map(0)
	default:
		r.Error(cache.ErrSyntax)
	}
}

// withDialect returns a query with the default dialect as its first option, which a later one replaces. So all shards
// read the query alike, whatever the settings of their nodes are.
func (n *Node) withDialect(cmd *cache.Command, args [][]byte) [][]byte {
	dialect := n.Config().SearchDialect
	if dialect <= 1 || !cmd.Has(trait.TakesDialect) {
		return args
	}
	return slices.Concat(args[:3], [][]byte{[]byte("DIALECT"), strconv.AppendInt(nil, dialect, 10)}, args[3:])
}
