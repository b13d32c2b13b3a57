package module

import (
	"duva/cache/types"
	"duva/resp"
)

// Containers is the keyspace interface for the commands of a type whose values have elements, such as streams.
type Containers interface {
	// Key returns a key's name.
	Key(key int) []byte

	// Read returns a key's container, which is empty if the key does not exist, or nil if the key holds another type.
	// It counts a hit or miss and records the access. The container is valid until the next Read or Peek.
	Read(key int) *types.Container

	// Peek is like Read, but doesn't update any counters.
	Peek(key int) *types.Container

	// Write returns a key's container for a command that will modify it and then call Close. If the key holds another
	// type, Write appends an error to the reply and returns nil. Only one container can be open for writing at a time.
	Write(key int) *types.Container

	// Close stores the container from Write, or deletes the key if the container is empty.
	Close(key int, change Change)

	// Event publishes a keyspace event of the type's class if a client is listening.
	Event(key int, name string)

	// Spend charges work to a script's budget.
	Spend(work int)

	// Most returns the reply length at which the command should stop encoding elements and call Remain.
	Most() int

	// Remain defers the rest of a long reply. The encode callback is called later, with the container as it is now. It
	// must append elements until the reply is maxBytes long, and report whether it has appended the last one.
	Remain(key int, v *types.Container, encode func(r *resp.Reply, v *types.Container, maxBytes int) (done bool))

	// Wait blocks the client of a blocking command. The command will run again later, with args as its arguments.
	Wait(args [][]byte)
}

// Change describes what a command has done to a container.
type Change struct {
	Elements int    // number of elements changed
	Event    string // "" for the command's name, or NoEvent
	Quiet    bool   // don't notify clients that watch or cache the key
	Grown    bool   // the value has outgrown its kind's initial encoding
}

// NoEvent is the Event for a Change that publishes no event.
const NoEvent = "-"

// Costs for Containers.Spend, in nanoseconds, each with its typical use. They determine when a script exceeds its
// budget, so changing them changes how existing log entries replay.
const (
	CopyWork    = 40    // per element copied in bulk
	CombineWork = 125   // per set member in a union, intersection or difference
	KeyWork     = 150   // per key or element lookup
	ScoreWork   = 250   // like CombineWork for sorted sets, and per member added to one
	NodeWork    = 2_000 // per stream node searched
)
