package script

import (
	"crypto/sha256"

	"duva/cache/lua"
)

// instanceLevel is the first level on which the top level of a library does not count in the budget of a function.
// Below it, the top level runs before each call.
const instanceLevel = 6

// instanceBytes limits the instances of an engine. Beyond it, the engine forgets all but the newest.
const instanceBytes = 64 << 20

// instances are the libraries whose top level an engine has run. No result depends on which ones it has.
type instances struct {
	bySum   map[[sha256.Size]byte]*lua.Instance
	bytes   int64
	current *Libraries // when they change, the engine forgets all instances, and so those of deleted libraries
}

// runInstance runs a function in the instance of its library.
func (e *Engine) runInstance(script *Script, seed uint32) ([]lua.Value, error) {
	library := script.library
	if current := e.store.Libraries(); current != e.instances.current {
		e.instances = instances{current: current}
	}
	in := e.instances.bySum[library.source.Sum]
	if in == nil || !in.Reusable() {
		var err error
		if in, err = e.state.Instantiate(library.program, e.register, limits, e.takeCallbacks); err != nil {
			return nil, err
		}
		e.instances.add(library, in)
	}
	return e.state.RunIn(in, library.places[script.Digest], seed, e.budget(), e.functionLists)
}

func (all *instances) add(library *Library, in *lua.Instance) {
	if all.bySum[library.source.Sum] == nil {
		bytes := in.Bytes() + int64(len(library.Text))
		if all.bySum == nil || all.bytes+bytes > instanceBytes {
			all.bySum, all.bytes = map[[sha256.Size]byte]*lua.Instance{}, 0
		}
		all.bytes += bytes
	}
	all.bySum[library.source.Sum] = in
}

// takeCallbacks returns the functions that a library has registered, in their order, and forgets them.
func (e *Engine) takeCallbacks() []lua.Value {
	callbacks := make([]lua.Value, len(e.registered))
	for i := range e.registered {
		callbacks[i] = e.registered[i].callback
	}
	e.registered, e.names = nil, nil
	return callbacks
}
