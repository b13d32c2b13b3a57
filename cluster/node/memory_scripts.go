package node

// programsPart limits compiled scripts to a sixteenth of the memory that the heap can get beyond maxmemory.
const programsPart = 16

// fitScripts adjusts the script cache to the machine. It runs once a second.
func (n *Node) fitScripts() {
	n.shared.Scripts.LimitPrograms((n.memory.heap.Load().most - n.Config().MaxMemory) / programsPart)
}

// scriptsReserve and a 32nd of maxmemory are the part of the rule for RAM that scripts may take.
const scriptsReserve = 8 << 20

// countedScripts returns the memory of scripts for which the machine has no room beside a full cache. Only the texts of
// thousands of generated scripts take so much. Clients may still call them, so up to a quarter of the keys give way.
// These bytes count as a part of memory.pooled, so they are never the reason why a write is refused.
func (n *Node) countedScripts() int64 {
	cfg, machine := n.Config(), n.memory.heap.Load().machine
	if machine == 0 {
		return 0
	}
	_, bytes := n.shared.Scripts.Size()
	room := scriptsReserve + cfg.MaxMemory/32 + max(0, machine-cfg.NeededRAM(n.ports.Cores))
	return min(max(0, int64(bytes)-room), cfg.MaxMemory/4)
}
