package importio

import "bytes"

// A lane is a pipelined connection to a shard's leader. A connection has only one batch of commands in the log at a
// time, so a single lane would wait for an fsync and a round trip after every laneBytes. The keys in a dump are
// independent, so each shard loads them over several lanes, called stripes, whose batches share log entries. An
// import's replication stream must stay in order, so it uses only the first stripe.
const (
	maxStripes = 24 // per shard
	laneBudget = 48 // total to divide among the shards, because shards on one node share fsyncs
)

func (m *importing) openLanes() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stripes = 1
	if n := m.srv.Node; n.Clustered() {
		const share = 16 // the stripes use at most 1/16 of maxclients
		lanes := min(laneBudget, int(n.Config().MaxClients)/share)
		m.stripes = max(1, min(maxStripes, lanes/len(n.RoutedLayout().Present())))
	}
	for i := range m.stripes * m.target.Lanes() {
		m.lanes = append(m.lanes, m.newLane(i%m.target.Lanes()))
		m.lanes[i].start()
	}
}

// laneFor returns the lane for one of a dump's commands.
func (m *importing) laneFor(args [][]byte) *lane {
	stripe := 0
	if m.stripes > 1 && !isDefinition(args) {
		stripe = int(m.target.Key(args[1]).Hash % uint64(m.stripes))
	}
	return m.lanes[stripe*m.target.Lanes()+m.target.LaneOf(args)]
}

// isDefinition reports whether a dump's command is for a library or an index rather than a key.
func isDefinition(args [][]byte) bool {
	return string(args[0]) == "FUNCTION" || bytes.HasPrefix(args[0], []byte("FT."))
}
