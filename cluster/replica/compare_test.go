package replica

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/raft"
)

// digesting is a state whose digests have the sum 7, and succeed if ok is set.
type digesting struct {
	StateMachine
	ok bool
}

func (s digesting) Digest(done func(uint64, bool)) { done(7, s.ok) }

// snapEvents takes the place of the driver's mailbox.
type snapEvents chan raft.SnapEvent

func (c snapEvents) Receive(m message) { c <- m.(*snapNews).e }

func TestADigestThatWasGivenUpCountsForNoIndex(t *testing.T) {
	sys, events := actor.New(actor.Options{}), make(snapEvents, 1)
	defer sys.Stop()
	d := &driver{host: new(Host), ref: actor.Spawn[message](sys, "driver", 2, events)}
	for ok, index := range map[bool]raft.Index{true: 5, false: 0} {
		g := &group{driver: d, state: digesting{ok: ok}}
		g.digest = &raft.SnapRef{Index: 5}
		g.computeDigest()
		assert.Equal(t, index, (<-events).Ref.Index)
	}
}
