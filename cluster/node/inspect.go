package node

import (
	"strings"

	"duva/cache"
)

// inspections are the commands of the node that show its state and change nothing. All commands named help do so, too.
var inspections = func() map[string]bool {
	m := map[string]bool{}
	for name := range strings.FieldsSeq(`info role lastsave wait waitaof module|list
		client|list client|info client|trackinginfo client|getredir
		acl|cat acl|dryrun acl|genpass acl|getuser acl|list acl|users acl|whoami
		hotkeys|get import|status config|get health|events health|findings health|samples
		slowlog|get slowlog|len commandlog|get commandlog|len
		memory|doctor memory|malloc-stats memory|stats
		latency|latest latency|history latency|graph latency|histogram latency|doctor
		pubsub|channels pubsub|numpat pubsub|numsub pubsub|shardchannels pubsub|shardnumsub
		cluster|count-failure-reports cluster|countkeysinslot cluster|getkeysinslot cluster|info cluster|keyslot cluster|links cluster|members cluster|moves
		cluster|myid cluster|myshardid cluster|nodes cluster|replicas cluster|shards cluster|slaves cluster|slots cluster|slot-stats
		sentinel|ckquorum sentinel|get-master-addr-by-name sentinel|master sentinel|masters sentinel|myid sentinel|replicas sentinel|sentinels sentinel|slaves
		script|exists script|show origin|list`) {
		m[name] = true
	}
	return m
}()

// Changes returns the name and the first key of a command that may change keys, other clients or the server. For others it returns
// "": they read, or only concern their own connection. That includes commands that do not exist, because they get an error.
func (n *Node) Changes(args [][]byte) string {
	cmd := n.findSent(args)
	switch {
	case cmd == nil, cmd.Flags&cache.ReadOnly != 0, concernsConnection(cmd), inspections[cmd.Name], strings.HasSuffix(cmd.Name, "|help"):
		return ""
	case !cmd.AllowsArity(len(args)):
		return cmd.Name
	}
	if keys, _ := cmd.CountKeys(args); keys > 0 {
		return cmd.Name + " " + string(args[cmd.KeyAt(args, 0)])
	}
	return cmd.Name
}

// concernsConnection reports whether a command concerns only its own connection. The session runs SCRIPT too, but all clients share the scripts.
func concernsConnection(cmd *cache.Command) bool {
	return cmd.Scope == cache.ScopeSession && !strings.HasPrefix(cmd.Name, "script|")
}

// Converses reports whether a command has other replies than a single one, or messages after it. A client that sends a command and
// reads the reply cannot use it.
func (n *Node) Converses(args [][]byte) bool {
	cmd := n.findSent(args)
	if cmd == nil {
		return false
	}
	switch cmd.Name {
	case "subscribe", "psubscribe", "ssubscribe", "unsubscribe", "punsubscribe", "sunsubscribe", "monitor", "client|reply", "client|tracking":
		return true
	}
	return false
}
