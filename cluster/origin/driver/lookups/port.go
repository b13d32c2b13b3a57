package lookups

// Role is a node's current part in sharing lookups. Nodes need not agree on their roles.
type Role uint8

// The roles.
const (
	Alone    Role = iota // neither sends nor expects results
	Runner               // runs the queries and sends the results
	Receiver             // waits for another node's results
)

// Peers represents the other nodes of a cluster. Its methods don't block, and are safe for concurrent use.
type Peers interface {
	Role() Role
	// Send passes r to Sharer.ReceiveLookup on the other nodes. Delivery is best effort.
	Send(r *Result)
}

// Sharer is an origin that can share its lookups.
type Sharer interface {
	// ShareLookups must be called before Follow.
	ShareLookups(Peers)
	// ReceiveLookup buffers another node's result. It doesn't block, and is safe for concurrent use.
	ReceiveLookup(*Result)
}
