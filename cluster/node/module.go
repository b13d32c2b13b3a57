package node

import (
	"fmt"

	"duva/cache"
	"duva/cluster/internal/command/trait"
	"duva/cluster/internal/level"
)

// builtIn has the names under which Redis 8 lists its modules for JSON, search and Bloom filters. Some libraries refuse to start without them.
var builtIn = []string{"ReJSON", "search", "bf"}

// builtInVersion is RedisVersion in the form that modules use.
const builtInVersion = 80600

// modules returns the names of the modules whose commands work at the level in force.
func (n *Node) modules() []string {
	if n.level() < level.Redis8 {
		return nil
	}
	return builtIn
}

// moduleList: MODULE LIST. Libraries send it to find out which features a server has.
func moduleList(a *nodeActor, _ *Client, call *cache.Call) {
	r, names := call.Reply, a.node.modules()
	r.Array(len(names))
	for _, name := range names {
		r.Map(4)
		r.BulkString("name")
		r.BulkString(name)
		r.BulkString("ver")
		r.Int(builtInVersion)
		r.BulkString("path")
		r.BulkString("")
		r.BulkString("args")
		r.Array(0)
	}
}

func infoModules(a *nodeActor, w *facts) {
	for _, name := range a.node.modules() {
		w.add("module", fmt.Sprintf("name=%s,ver=%d,api=1,filters=0,usedby=[],using=[],options=[]", name, builtInVersion))
	}
}

// moduleCommands are the commands for MODULE.
var moduleCommands = []command{
	{run: containerHelp, Command: cache.Command{Name: "module", Group: "server", Since: "4.0.0", Summary: "A container for commands about modules."}},
	{run: moduleList, Command: cache.Command{Name: "module|list", Flags: cache.Admin | cache.NoScript, Tips: "nondeterministic_output_order", Complexity: "O(1)",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Returns the modules of Redis whose commands are built in."}},
	helpCommand("module", "5.0.0"),
}
