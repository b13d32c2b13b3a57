package trait

import (
	"strings"

	"duva/cache"
)

// implied has the traits that sessions take from the name of a node's command. Programs that write such rows themselves
// rely on it, and cannot import this package. A new command needs no entry.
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

// Imply gives the rows of a new table the traits that follow from their names.
func Imply(table *cache.Table) {
	for traits, names := range implied {
		for name := range strings.FieldsSeq(names) {
			if row := table.LookupFull([]byte(name)); row != nil {
				row.Traits |= traits
			}
		}
	}
}
