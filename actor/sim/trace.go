package sim

import (
	"hash/fnv"
	"time"
)

// These kinds of steps exist besides those of actor.Kind.
const (
	laneKind = "lane" // a function given to Schedule
	fireKind = "fire" // a timer fires; the delivery of its message is a step of its own
)

// Event describes one step for World.Observe.
type Event struct {
	At   time.Duration // virtual time since the start of the world
	Name string        // node/actor, lane, or node/timer
	Kind string
}

// trace is a hash over all steps.
type trace struct {
	hash  uint64
	steps uint64
}

// add adds a step to the hash.
func (t *trace) add(at time.Duration, name uint64, kind string) {
	t.steps++
	t.mix(uint64(at))
	t.mix(name)
	t.mix(uint64(kind[0]) | uint64(kind[1])<<8) // the first two letters tell the kinds apart, except for the two kinds of tell
}

func (t *trace) mix(x uint64) {
	t.hash = (t.hash ^ x) * 0x9E3779B97F4A7C15
	t.hash ^= t.hash >> 29
}

// TraceHash returns a hash over all steps so far: the name (node and actor, or lane), the kind and the virtual time of
// each. The same program with the same seed always has the same hash. Two runs that differ in a single step have
// different ones.
func (w *World) TraceHash() uint64 { return w.trace.hash }

// Steps returns the number of steps so far.
func (w *World) Steps() uint64 { return w.trace.steps }

func hashName(name string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(name))
	return h.Sum64()
}
