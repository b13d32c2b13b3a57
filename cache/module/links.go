package module

// Links gives a command access to keys that its arguments do not name, such as the destination of a compaction rule.
// The keyspace behind a MapCall implements it.
type Links interface {
	// Linked returns the value of a key that is linked to the command's key number from, in the same database. The key
	// need not exist. Linked returns false if the key holds another type, or is in another slot of a sharded cluster.
	// It counts as an access if the command is a write.
	//
	// The MapValue is valid until the next Linked or Pause. The one from Find stays valid too, unless the command
	// creates or deletes a linked key. Only one of them may be open for writing at a time.
	//
	// The command's definition must have the trait FollowsLinks, and the value of from must have held the name when the
	// call began. With the trait AddsLinks or CreatesLinked, any name will do.
	Linked(from int, name []byte, t *MapType) (v MapValue, ok bool)
}

// Linked calls Links.Linked.
func (c *MapCall) Linked(from int, name []byte, t *MapType) (v MapValue, ok bool) {
	return c.Maps.(Links).Linked(from, name, t)
}
