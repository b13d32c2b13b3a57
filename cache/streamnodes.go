package cache

import "duva/cache/stream"

// StreamNodes is the setting stream-node-max-entries. Its zero value is the default of Redis.
type StreamNodes = stream.NodeLimit

// StreamNodesOf converts a value of the setting.
func StreamNodesOf(entries int64) StreamNodes { return stream.LimitOf(entries) }

// SetStreamNodes changes the setting for all following commands. It affects the result of trimming with ~, so all replicas must run a
// command with the same value.
func (s *Space) SetStreamNodes(to StreamNodes) {
	for _, st := range s.stores {
		st.streamNodes = to
	}
}
