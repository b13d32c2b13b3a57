package lookups

// Role is the part that a node has in the lookups at some moment. Nodes need not agree on their roles.
type Role uint8

// The roles.
const (
	Alone    Role = iota // it expects no results, and sends none
	Runner               // it sends its results
	Receiver             // it waits for the results of another node
)

// Peers are the other nodes of a cluster. Any goroutine may call the methods, which return at once.
type Peers interface {
	Role() Role
	// Send passes a result to Sharer.HearLookup of the other nodes. It may be lost.
	Send(r *Result)
}

// Sharer is an origin that can share its lookups.
type Sharer interface {
	// ShareLookups must precede the call of Follow.
	ShareLookups(Peers)
	// HearLookup keeps the result of another node. Any goroutine may call it, and it returns at once.
	HearLookup(*Result)
}
