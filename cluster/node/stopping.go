package node

// The end of the process does not wait for a shard actor that is busy with a script, unless keys would be lost.

// skipsLastDump prepares the last dump, and reports whether the process ends without it: a shard actor is busy, and the log has all keys.
// Without a log, the dump waits for a script that has written, because it must not contain half of its effect. Other scripts end at once.
// Do not call skipsLastDump from a turn of an actor.
func (n *Node) skipsLastDump() bool {
	switch {
	case !n.Busy():
		return false
	case n.HasLog():
		n.ports.Logger.Warn("a shard is busy, so the server stops without a dump; the log has all keys")
		return true
	}
	n.shared.Scripts.Interrupt(true)
	return false
}
