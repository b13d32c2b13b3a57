package trait

import (
	"strings"

	"duva/cache"
)

// implied lists the traits that are inferred from the names of a node's commands. Programs that define such commands
// themselves rely on this, because they cannot import this package. New commands don't need an entry.
var implied = map[cache.Traits]string{
	WhileSubscribed: "subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe",
	AsksSubscribers: "pubsub|channels pubsub|shardchannels pubsub|numsub pubsub|shardnumsub pubsub|numpat",

	OnOrigins:                          "origin|refused origin|unsent",
	OnOrigins | TakesTimeout:           "origin|wait",
	OnOrigins | TakesTimeout | Barrier: "origin|sync",
	OnOrigins | Audited | CountsOnce:   "origin|fill origin|stale",
	OnOrigins | Audited | NamesWrite:   "origin|retry origin|drop",

	Audited: `shutdown debug monitor sync psync import|from import|finish import|stop origin|remove
		acl|setuser acl|deluser acl|load acl|save acl|log config|set config|rewrite config|resetstat
		slowlog|reset commandlog|reset latency|reset failover replicaof slaveof sentinel|failover
		function|load function|delete function|flush function|restore function|kill
		ft.create ft.dropindex ft.alter ft.aliasadd ft.aliasupdate ft.aliasdel ft.config
		cluster|addslots cluster|addslotsrange cluster|delslots cluster|delslotsrange cluster|drain cluster|factor
		cluster|failover cluster|flushslot cluster|flushslots cluster|forget cluster|level cluster|meet
		cluster|rebalance cluster|replicate cluster|reset cluster|reshard cluster|setslot cluster|split`,
}

// Imply adds the traits implied by their names to the commands in a new table.
func Imply(table *cache.Table) {
	for traits, names := range implied {
		for name := range strings.FieldsSeq(names) {
			if row := table.LookupFull([]byte(name)); row != nil {
				row.Traits |= traits
			}
		}
	}
}
