package node

import (
	"strconv"
	"strings"

	"duva/cache"
)

// dropSubscribersOf disconnects the clients that may have missed the keyspace events that lost stands for; see
// cache.Event.Lost.
func (a *nodeActor) dropSubscribersOf(lost *cache.Event) {
	for kind := range channelKinds {
		for _, ch := range a.channels.of[kind].list {
			if carriesEvents(kind, ch.name) && mayCarry(kind, ch.name, lost) {
				ch.disconnect("a script has caused more keyspace events than fit in this node's memory")
			}
		}
	}
}

// mayCarry reports whether a subscription may match a channel on which one of the lost events would be published.
func mayCarry(kind channelKind, name string, lost *cache.Event) bool {
	db, keyPrefix := "@"+strconv.Itoa(lost.DB)+"__:", lost.Channel
	for _, channel := range [...]string{"__keyevent" + db + lost.Name, "__subkeyevent" + db + lost.Name} {
		if name == channel || kind == patterns && cache.Match([]byte(name), []byte(channel), false) {
			return true
		}
	}
	// The other channels contain the key, so only their beginning is known.
	wildcard := strings.IndexAny(name, `*?[\`)
	open := kind == patterns && wildcard >= 0
	for _, start := range [...]string{
		"__keyspace" + db + keyPrefix, "__subkeyspace" + db + keyPrefix, "__subkeyspaceitem" + db + keyPrefix,
		"__subkeyspaceevent" + db + lost.Name + "|" + keyPrefix,
	} {
		if strings.HasPrefix(name, start) || open && strings.HasPrefix(start, name[:wildcard]) {
			return true
		}
	}
	return false
}
