package module

import (
	"duva/cache/types"
	"duva/resp"
)

// Containers is what a command may ask of the keyspace if its type has elements, and a kind of its own.
type Containers interface {
	// Key returns the name of a key.
	Key(key int) []byte

	// Read returns the container of a key, which is empty if the key does not exist, or nil if the key holds another type. It counts a
	// hit or a miss and records the access. The container is valid until the next Read or Peek.
	Read(key int) *types.Container

	// Peek is Read without an effect on counters.
	Peek(key int) *types.Container

	// Write is Read for a command that changes the container, and then calls Close. If the key holds another type, Write appends the error
	// to the reply. Only one container can be open for writing.
	Write(key int) *types.Container

	// Close stores the container from Write, or deletes the key if the container is empty.
	Close(key int, change Change)

	// Event publishes a keyspace event of the type's class, if a client listens.
	Event(key int, name string)

	// Spend counts work for the budget of a script.
	Spend(work int)

	// Most returns the length of the reply at which the command stops encoding elements, and calls Remain.
	Most() int

	// Remain leaves the rest of a long reply to encode, which later gets the container as it is now. encode appends elements until the
	// reply has a length of most bytes, and reports whether it has appended the last one.
	Remain(key int, v *types.Container, encode func(r *resp.Reply, v *types.Container, most int) (done bool))

	// Wait makes the client of a blocking command wait. Later the command runs again, with these arguments.
	Wait(args [][]byte)
}

// Change describes what a command has done to a container.
type Change struct {
	Elements int    // that have changed
	Event    string // "": the name of the command; or NoEvent
	Quiet    bool   // clients that watch or cache the key learn nothing
	Grown    bool   // the value has outgrown the first encoding of its kind
}

// NoEvent is the event of a Change that causes none.
const NoEvent = "-"

// Amounts of work for Containers.Spend, in nanoseconds. They are a part of the effect of log entries.
const (
	CopyWork    = 40    // for an element that is copied with its neighbours
	CombineWork = 125   // for a member of a set in a union, an intersection or a difference
	KeyWork     = 150   // for a key or an element that is looked up
	ScoreWork   = 250   // as CombineWork for a sorted set, and for a member that is added to one
	NodeWork    = 2_000 // to search a node of a stream
)
