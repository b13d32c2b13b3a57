package importio

import "bytes"

// A connection has one round in the log at a time, so a single lane would wait for a sync and a round trip after each
// laneBytes. The keys of a dump do not depend on each other. So each shard has several lanes for them, its
// stripes, whose rounds share log entries. The stream of an import needs its order, and uses only the first stripe.
const (
	mostStripes = 24 // of a shard
	enoughLanes = 48 // of all shards, which share the syncs of their nodes
)

func (m *importing) openLanes() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stripes = 1
	if n := m.srv.Node; n.Clustered() {
		const share = 16 // the stripes take at most this part of maxclients
		lanes := min(enoughLanes, int(n.Config().MaxClients)/share)
		m.stripes = max(1, min(mostStripes, lanes/len(n.RoutedLayout().Present())))
	}
	for i := range m.stripes * m.target.Lanes() {
		m.lanes = append(m.lanes, m.newLane(i%m.target.Lanes()))
		m.lanes[i].start()
	}
}

// laneFor returns the lane for a command of a dump.
func (m *importing) laneFor(args [][]byte) *lane {
	stripe := 0
	if m.stripes > 1 && !isDefinition(args) {
		stripe = int(m.target.Key(args[1]).Hash % uint64(m.stripes))
	}
	return m.lanes[stripe*m.target.Lanes()+m.target.LaneOf(args)]
}

// isDefinition reports whether a command of a dump concerns a library or an index, and not a key.
func isDefinition(args [][]byte) bool {
	return string(args[0]) == "FUNCTION" || bytes.HasPrefix(args[0], []byte("FT."))
}
