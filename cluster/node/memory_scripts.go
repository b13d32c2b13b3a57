package node

// programsPart limits compiled scripts to a sixteenth of the memory that the heap can get beyond maxmemory.
const programsPart = 16

// fitScripts adjusts the script cache to the machine. It runs once a second.
func (n *Node) fitScripts() {
	n.shared.Scripts.LimitPrograms((n.memory.heap.Load().most - n.Config().MaxMemory) / programsPart)
}
