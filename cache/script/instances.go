package script

import (
	"crypto/sha256"

	"duva/cache/script/lua"
)

// instanceLevel is the first feature level at which a library's top-level code is not charged to a function's budget.
// Below it, the top-level code runs before every call.
const instanceLevel = 6

// instanceBytes limits an engine's cache of instances. When it is exceeded, all but the newest are dropped.
const instanceBytes = 64 << 20

// instances caches the libraries whose top-level code an engine has run. Its contents never affect a result.
type instances struct {
	bySum   map[[sha256.Size]byte]*lua.Instance
	bytes   int64
	current *Libraries // the cache is cleared when this changes, which frees deleted libraries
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

// takeCallbacks returns the functions that a library has registered, in order, and resets the registrations.
func (e *Engine) takeCallbacks() []lua.Value {
	callbacks := make([]lua.Value, len(e.registered))
	for i := range e.registered {
		callbacks[i] = e.registered[i].callback
	}
	e.registered, e.names = nil, nil
	return callbacks
}
