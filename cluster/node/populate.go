package node

import (
	"strconv"

	"duva/cache"
	"duva/resp"
)

const (
	errNotPositive = "ERR value is out of range, must be positive"
	errPopulateLog = "ERR DEBUG POPULATE works only on a server without a log and without a cluster: other servers would not have the keys"
)

// debugPopulate: DEBUG POPULATE count [prefix] [size]. As in Redis, it skips keys that exist, and no other command runs
// until all keys are there. Each value is value:<num>, cut or filled with zero bytes if the client names a size.
func debugPopulate(a *nodeActor, _ *Client, call *cache.Call) {
	count, err := strconv.ParseInt(string(call.Args[2]), 10, 64)
	size := int64(0)
	if err == nil && len(call.Args) == 5 {
		size, err = strconv.ParseInt(string(call.Args[4]), 10, 64)
	}
	switch {
	case err != nil || count < 0 || size < 0 || size > a.node.Config().MaxBulkLen:
		call.Reply.Error(errNotPositive)
		return
	case a.node.HasLog():
		call.Reply.Error(errPopulateLog)
		return
	}
	prefix := "key"
	if len(call.Args) > 3 {
		prefix = string(call.Args[3])
	}

	var reply resp.Reply
	var keys [1]cache.Key
	args := [][]byte{[]byte("setnx"), append([]byte(prefix), ':'), nil}
	set := cache.Call{Cmd: a.node.shared.Table.Lookup(args[0]), DB: call.DB, Now: call.Now, Marks: cache.Unheard, Reply: &reply}
	for n := range count {
		args[1] = strconv.AppendInt(args[1][:len(prefix)+1], n, 10)
		args[2] = strconv.AppendInt([]byte("value:"), n, 10)
		if size > 0 {
			args[2] = append(make([]byte, 0, size), args[2][:min(size, int64(len(args[2])))]...)[:size] // the cache may keep this buffer
		}
		keys[0] = a.node.layout.Key(args[1])
		set.Args, set.Keys = args, keys[:]
		reply.Reset()
		a.node.all.Do(&set)
		if text := reply.Buf; text[0] == '-' { // there is no room for more keys
			call.Reply.Error(string(text[1 : len(text)-2]))
			return
		}
	}
	call.Reply.OK()
}
