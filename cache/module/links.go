package module

import "duva/cache/types"

// Links gives a command access to keys that its arguments do not name, such as the destination of a compaction rule.
// Such a key is linked to one of the command's keys: it is in the same database, and its value has the same type. The
// parameter from is the number of that key. In a sharded cluster, a name in another slot counts as a missing key.
//
// The command's definition must have the trait FollowsLinks, and name must be stored in the value of from, or have been
// stored there when the call began. With the trait AddsLinks or CreatesLinked, any name will do.
type Links interface {
	// ReadLinked returns a linked container, or nil if the key is missing or holds another type. It does not count as an
	// access. The container is valid until the next ReadLinked, or the next change to its key.
	ReadLinked(from int, name []byte) *types.Container

	// WriteLinked returns a linked container that the command will modify and then pass to CloseLinked, or nil if the
	// key is missing or holds another type. No other container may be open for writing. It counts as an access.
	WriteLinked(from int, name []byte) *types.Container

	// CreateLinked is like WriteLinked, but returns an empty container for a new key, or nil if the name is taken.
	CreateLinked(from int, name []byte) *types.Container

	// CloseLinked stores the container from WriteLinked or CreateLinked, and notifies the clients that watch or cache
	// the key. It publishes a keyspace event of the module class, unless event is "".
	CloseLinked(event string)
}
