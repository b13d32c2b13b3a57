package session

import "duva/cache"

// Gate is a set of reasons for which the node refuses commands of all clients for a while.
type Gate uint32

const (
	// Loading refuses commands that need the keyspace, because the dump is still being loaded.
	Loading Gate = 1 << iota
	// NoWrites refuses commands that may write, because the last dump has failed.
	NoWrites
	// NoReplicas refuses them because of min-replicas-to-write.
	NoReplicas
	// Restoring is set together with Loading while a new cluster restores its keys: see passesRestore.
	Restoring
	// fewReplicas is like NoReplicas, but lasts only while a shard has too few voters: see SetMinReplicas.
	fewReplicas
)

// Errors of redis src/server.c.
const (
	ErrLoading  = "LOADING Redis is loading the dataset in memory"
	errNoWrites = "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. " +
		"Commands that may modify the data set are disabled, because this instance is configured to report errors during writes " +
		"if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error."
)

// SetGate turns a reason on or off. Only one goroutine at a time may call it for a given reason.
func (sh *Shared) SetGate(g Gate, on bool) {
	if on {
		sh.gate.Or(uint32(g))
	} else {
		sh.gate.And(^uint32(g))
	}
}

// Refuses reports whether the reason g is on.
func (sh *Shared) Refuses(g Gate) bool { return sh.gate.Load()&uint32(g) != 0 }

// refusal returns the error for a command with these flags that a gate refuses, or "" if it may run.
func (sh *Shared) refusal(cmd *cache.Command, flags cache.Flags) string {
	switch {
	case sh.Refuses(NoWrites) && flags&cache.Write != 0:
		return errNoWrites
	case sh.Refuses(NoReplicas|fewReplicas) && flags&cache.Write != 0:
		return cache.NoReplicas.Fault(nil)
	case sh.Refuses(Loading) && flags&cache.Loading == 0:
		return ErrLoading
	}
	return ""
}
