package node

// SavesOnSignal is SavesAtEnd for a signal, given its value of shutdown-on-sigterm or shutdown-on-sigint.
func (n *Node) SavesOnSignal(setting string) bool {
	if setting == "save" {
		return n.ports.Disk != nil && !n.Config().InMemory() && !n.incomplete()
	}
	return setting != "nosave" && n.SavesAtEnd()
}
