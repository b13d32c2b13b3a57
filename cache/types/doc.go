// Package types has the structures of values that hold many elements: lists, hashes, sets, sorted sets, and maps, of which streams
// consist. It knows no keyspace, no commands and no clock.
//
// A container lives between two commands as a value, which is a few bytes that the keyspace stores with the key. A
// small container is nothing but its value. A large one has its elements in blocks of a [Store], and its value says
// where they begin. A command opens the value, uses the container, and stores the new value. If no element is left, it
// deletes the key instead.
//
//	buf = append(buf[:0], stored...)        // a change needs a copy, which grows as by append
//	v := store.Open(buf)                    // for reading, the stored value itself suffices
//	list := v.AsList()
//	list.Insert(list.Len(), element)        // RPUSH
//	buf = list.Value()
//
// A container may be open once at a time for changes. A slice with an element is valid until the next change of any
// container, because blocks move. An integer from a list or a set is valid until the next call only. It may be an
// argument of that call. Nothing here allocates memory, except for a view, for a buffer that is too short, and for the
// integers of a small hash: see [Store.ReuseDigits].
//
// # Structure
//
//	value ─> inner block  { key | child | number of elements below } x 63
//	           └─> leaf   keys | lengths | entries                          up to 1 KiB, or a single element
//
// The same tree serves all types, and a small container is a tree of one leaf, which is the value itself. So there is
// one implementation of rank, insertion, ranges, removal, views and deletion. See leaf.go for the bytes.
//
//	            small, in order of         large, ordered by     bytes for an element beside its own 10, 20
//	list        rank                       rank                  1.3, 1.7
//	hash        arrival, up to 512 fields  hash, field           8.1, 9.4
//	  deadlines hash, field                hash, field           30 with a deadline, 18 without
//	set         hash, member               hash, member          6.2, 7.0
//	  bare      hash, member, up to 128                          1, while it is small: see bare.go
//	  integers  value, up to 512           hash, member
//	sorted set  score, member, up to 128   score, member         20.2, 21.0, with the score and an index
//
// Integers in lists and small hashes take 1 to 9 bytes: see integer.go and packed.go.
//
// A full leaf is split in the middle. If elements arrive at one end, it stays full, and a new leaf begins. A leaf that
// is less than a third full is merged with a neighbour if both fit into one.
//
// Snapshots hold the leaves of lists and hashes as they are, so their bytes are a stored format: see stored.go.
// These leaves may be compressed. Commands then decode only those that they need: see outline.go and filter.go.
//
// # Long operations
//
// Removing a range detaches whole subtrees, and deleting a container takes constant time. [Store.Free] frees their
// blocks in slices, between commands. The members of a range of a large sorted set are removed from its index at once, which
// takes some 0.1 us for each.
//
// Functions for many elements, such as [Set.DeleteAll] and [Set.TakeAll], visit each leaf once.
//
// A view shows a container as it was when Pin was called, however it changes or even if it is deleted. So a long reply
// can be encoded in parts. A block is copied before its first change after the newest view was taken. Release ends the
// view, and its blocks pass to the next older one or are freed.
//
// A draft is a container with changes that nobody else sees, until it takes the place of the container: see [Container.Draft].
// So a long change can be made in parts, too.
//
// A container of some megabytes can pass to another store in constant time: see [Annexes].
//
// # Design
//
// Redis keeps small elements in packed runs, too, but a large hash, set or sorted set has an allocation or more for
// each element. Packed leaves take a third of the memory and are read in sequence.
//
// Small containers had a format of their own in the first plan, and leaves of lists had free room at both ends. One
// format suffices for both: moving a kilobyte takes some 20 ns. Views could compare a number of each block with their
// own age. Instead, each remembers the blocks that changed or appeared after it, so blocks need no such number.
package types
