package script

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"

	"duva/cache"
	"duva/resp"
)

// In a cluster a script is an entry in the log of one shard, and all replicas of this shard run it. The Space of an engine also has
// other shards, which have logs of their own.

const (
	errOtherShards   = "This Redis command is not allowed from script in cluster mode"
	errOtherDatabase = "Scripts cannot use another database in cluster mode"
	errDiffers       = "The reply of this command differs between replicas, so only read-only scripts can use it in cluster mode"
)

// checkBounds returns the error for a command that a script in a cluster must not run, or "".
func (e *Engine) checkBounds(c *cache.Call) string {
	switch c.Cmd.Name {
	case "flushall", "flushdb", "swapdb":
		return errOtherShards
	case "move", "copy":
		if c.Target() != 0 {
			return errOtherDatabase
		}
	case "randomkey", "scan", "object|encoding", "object|freq", "object|idletime", "object|refcount", "memory|usage", "memory|survey",
		"cluster|getkeysinslot":
		if !e.reads && len(e.call.Keys) > 0 { // a script without keys cannot write
			return errDiffers
		}
	}
	return ""
}

// doInShard runs a command without keys, such as DBSIZE, on the shard of the script alone. It sorts the reply of KEYS, whose order
// differs between nodes.
func (e *Engine) doInShard(c *cache.Call) {
	e.space.Only(func(shard int) bool { return shard == int(e.call.Keys[0].Shard) }).Do(c)
	if c.Cmd.Name != "keys" {
		return
	}
	names, _, _ := resp.Decode(e.reply.AppendTo(nil))
	slices.SortFunc(names.List, func(a, b resp.Value) int { return bytes.Compare(a.Text, b.Text) })
	e.reply.Reset()
	e.reply.Value(names)
}

// scanAll runs ZSCAN as a single step that returns all members in their order, as it does for a small set. The steps through a large
// set differ between nodes.
func (e *Engine) scanAll(c *cache.Call) {
	c.Args = slices.Concat(c.Args[:2], [][]byte{[]byte("0")}, c.Args[3:], [][]byte{[]byte("COUNT"), []byte("9223372036854775807")})
	e.space.Do(c)
	reply, _, _ := resp.Decode(e.reply.AppendTo(nil))
	if reply.Kind == resp.KindError {
		return
	}
	score := func(pair []resp.Value) float64 {
		f, _ := strconv.ParseFloat(string(pair[1].Text), 64)
		return f
	}
	pairs := slices.SortedFunc(slices.Chunk(reply.List[1].List, 2), func(a, b []resp.Value) int {
		return cmp.Or(cmp.Compare(score(a), score(b)), bytes.Compare(a[0].Text, b[0].Text))
	})
	reply.List[1].List = slices.Concat(pairs...)
	e.reply.Reset()
	e.reply.Value(reply)
}
