package script

import (
	"duva/cache"
	"duva/resp"
)

// ownCommand is the engine's own implementation of a command that scripts may call, but package cache does not run.
type ownCommand func(e *Engine, args [][]byte, out *resp.Reply)

// legacyCommands are the commands that the engine implements at every level, including those below 4.
var legacyCommands = map[string]ownCommand{
	"ping":    ping,
	"echo":    func(_ *Engine, args [][]byte, out *resp.Reply) { out.Bulk(args[1]) },
	"time":    timeNow,
	"select":  selectDB,
	"publish": publish,
}

// ownCommands are the commands that the engine also implements from level 4 on. Other allowed commands that package
// cache does not implement go to askServer.
var ownCommands = map[string]ownCommand{
	"spublish":             publishShard,
	"pubsub|channels":      listChannels(PlainChannels),
	"pubsub|shardchannels": listChannels(ShardChannels),
	"pubsub|numsub":        countSubscribers(PlainChannels),
	"pubsub|shardnumsub":   countSubscribers(ShardChannels),
	"pubsub|numpat":        countPatterns,
	"cluster|keyslot":      keySlot,
	"wait":                 wait,
	"info":                 info,
	"lastsave":             lastSave,
	"debug":                debug,
}

func ping(_ *Engine, args [][]byte, out *resp.Reply) {
	switch len(args) {
	case 1:
		out.Simple("PONG")
	case 2:
		out.Bulk(args[1])
	default:
		out.Error("ERR wrong number of arguments for 'ping' command")
	}
}

func selectDB(e *Engine, args [][]byte, out *resp.Reply) {
	db, ok := cache.ParseInt(args[1])
	switch {
	case !ok:
		out.Error(cache.ErrNotInteger)
	case db < 0 || db >= int64(e.space.Layout().Databases) || db > 0 && e.oneDatabase():
		out.Error("ERR DB index is out of range")
	default:
		e.db = int(db)
		out.OK()
	}
}

const errClusterDisabled = "ERR This instance has cluster support disabled"

// keySlot implements CLUSTER KEYSLOT key.
func keySlot(e *Engine, args [][]byte, out *resp.Reply) {
	if !e.bounded {
		out.Error(errClusterDisabled)
		return
	}
	e.spend(2 * len(args[2]))
	out.Int(int64(e.space.Layout().Slot(args[2])))
}

// wait implements WAIT numreplicas timeout. It returns 0, because a script cannot block and no other node has
// acknowledged its writes yet.
func wait(_ *Engine, args [][]byte, out *resp.Reply) {
	_, counted := cache.ParseInt(args[1])
	switch limit, timed := cache.ParseInt(args[2]); {
	case !counted:
		out.Error(cache.ErrNotInteger)
	case !timed:
		out.Error("ERR timeout is not an integer or out of range")
	case limit < 0:
		out.Error("ERR timeout is negative")
	default:
		out.Int(0)
	}
}

const errDebug = "ERR Scripts can use DEBUG PROTOCOL, and DEBUG DIGEST-VALUE and DEBUG OBJECT with a key in KEYS"

// debug implements DEBUG PROTOCOL type, DEBUG DIGEST-VALUE key and DEBUG OBJECT key.
func debug(e *Engine, args [][]byte, out *resp.Reply) {
	switch {
	case len(args) == 3 && cache.Is(args[1], "protocol"):
		if e.store.Server == nil || !e.store.Server(args, out) {
			out.Error("ERR " + errNotAllowed)
		}
		return
	case len(args) != 3 || !e.declares(args[2]):
		out.Error(errDebug)
		return
	}
	c := &cache.Call{
		Args: args, Keys: []cache.Key{e.key(args[2])}, DB: e.db, Now: e.call.Now, Marks: e.marks, Reply: out,
	}
	c.Level = e.call.Level
	p, _ := e.space.Summarize(c)
	e.spend(16*p.Work + 4*p.Bytes) // both subcommands read the whole value
	switch {
	case cache.Is(args[1], "digest-value"):
		e.space.DigestValues(c)
	case !cache.Is(args[1], "object"):
		out.Error(errDebug)
	case e.logged:
		out.Error("ERR " + errNondeterministic)
	default:
		e.space.Describe(c)
	}
}

// Work charged by askServer.
const (
	serverWork cache.Work = 200_000 // flat price below discountLevel, and the cap on the discounted price

	questionWork   cache.Work = 10_000
	answerByteWork cache.Work = 30
)

// askServer runs a command that describes the server.
func askServer(e *Engine, args [][]byte, out *resp.Reply) {
	flatPrice := e.call.Below(discountLevel)
	if flatPrice {
		e.spend(serverWork)
	}
	switch {
	case e.logged:
		out.Error("ERR " + errNondeterministic)
	case e.store.Server == nil || !e.store.Server(args, out):
		out.Error("ERR " + errNotAllowed)
	}
	if !flatPrice {
		e.spend(min(questionWork+answerByteWork*out.Len(), usualDiscount*serverWork))
	}
}
