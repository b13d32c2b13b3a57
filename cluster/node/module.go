package node

import "duva/cache"

// moduleList: MODULE LIST. Libraries send it to find out which features a server has.
func moduleList(_ *nodeActor, _ *Client, call *cache.Call) { call.Reply.Array(0) }

// moduleCommands are the commands for MODULE.
var moduleCommands = []command{
	{run: containerHelp, Command: cache.Command{Name: "module", Group: "server", Since: "4.0.0", Summary: "A container for commands about modules."}},
	{run: moduleList, Command: cache.Command{Name: "module|list", Flags: cache.Admin | cache.NoScript, Tips: "nondeterministic_output_order", Complexity: "O(1)",
		Summary: "Returns an empty list, because Duva loads no modules."}},
	helpCommand("module", "5.0.0"),
}
