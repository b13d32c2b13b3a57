package node

// programsPart limits compiled scripts to a sixteenth of the memory that the heap can get beyond maxmemory.
const programsPart = 16

// fitScripts adjusts the script cache to the machine. It runs once a second.
func (n *Node) fitScripts() {
	n.shared.Scripts.LimitPrograms((n.memory.heap.Load().most - n.Config().MaxMemory) / programsPart)
	n.shared.Scripts.LimitTexts(n.roomForTexts())
}

// scriptsReserve returns the part of the rule for RAM that scripts may take.
func scriptsReserve(maxMemory int64) int64 { return 8<<20 + maxMemory/32 }

// roomForTexts returns the memory from which the texts of EVAL endanger the process; 0: no limit. Only thousands of
// generated scripts take so much. The oldest of them then give way and not the keys, which may be sessions.
func (n *Node) roomForTexts() int64 {
	cfg, h := n.Config(), n.memory.heap.Load()
	if h.machine == 0 || cfg.MaxMemory == 0 {
		return 0
	}
	return max(scriptsReserve(cfg.MaxMemory)+n.spareRAM(cfg), (h.most-n.memory.ofOwners())/2)
}

// countedScripts returns the memory of scripts that must stay, and for which the machine has no room beside a full
// cache. Keys give way for these as in Redis, but only up to a quarter. These bytes count as a part of memory.pooled,
// so they are never the reason why a write is refused.
func (n *Node) countedScripts() int64 {
	if n.memory.heap.Load().machine == 0 {
		return 0
	}
	cfg := n.Config()
	_, bytes := n.shared.Scripts.Size()
	room := scriptsReserve(cfg.MaxMemory) + max(n.spareRAM(cfg), n.shared.Scripts.LimitedBytes())
	return min(max(0, int64(bytes)-room), cfg.MaxMemory/4)
}
