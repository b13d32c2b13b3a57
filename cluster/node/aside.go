package node

import (
	"bytes"

	"duva/cache/script"
	"duva/config"
	"duva/resp"
)

// News from a replica usually runs on the goroutine that reads the messages of another node. A script of seconds would cut this node off
// there, with all its shards. So a shard actor moves to a worker before it runs the scripts of a span, or those of reads that have been
// confirmed.

// stepAside makes a worker continue with news from a replica, after the messages that wait.
func (a *shardActor) stepAside(shard int, m shardMessage) {
	a.node.shardRefs[a.owner].Detach()
	a.node.tellShard(shard, m)
}

// scriptsStepAside reports whether all scripts run on workers, because each waits for news from a replica.
func (n *Node) scriptsStepAside() bool {
	return n.replicated != nil && n.Config().Reads == config.ReadsLinearizable
}

// These limit the search for scripts in a span. Waking a worker takes less time than a longer search, or than applying more.
const (
	searchedWords = 1 << 10
	searchedBytes = 1 << 20
)

// mayRunScript reports whether some entries may contain a script.
func mayRunScript(entries []Entry) bool {
	var room [8][]byte
	words, length := 0, 0
	for _, e := range entries {
		if length += len(e.Data); length > searchedBytes {
			return true
		}
		for rest := e.Data[min(entryHeader, len(e.Data)):]; len(rest) > 0; {
			args, after, ok := resp.CutCommand(room[:0], rest)
			if words += len(args); !ok || words > searchedWords || bytes.HasPrefix(args[0], []byte("eval")) || bytes.HasPrefix(args[0], []byte("fcall")) {
				return true
			}
			rest = after
		}
	}
	return false
}

// asksForScript reports whether the reads of a question contain a script.
func (f *front) asksForScript(id uint64) bool {
	for i := range f.asks {
		for r := f.asks[i].reads.first; r != nil && f.asks[i].id == id; r = r.next {
			for c := r.batch.First; c != nil; c = c.Next {
				if p, _ := script.Of(c.Cmd); p != nil {
					return true
				}
			}
		}
	}
	return false
}
