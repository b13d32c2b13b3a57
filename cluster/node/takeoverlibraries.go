package node

import (
	"fmt"

	"duva/actor"
	"duva/cache/script"
)

// librariesTries limits the attempts to give the libraries of a dump to a new cluster, restoreAgain apart. They fail until its meta group has
// a leader. After the last one the takeover fails.
const librariesTries = 1500

// librariesOffered is the result of such an attempt.
type librariesOffered struct {
	err   error
	tries int
}

func (librariesOffered) toLoader() {}

// offerLibraries gives the libraries of the dump to the cluster. The takeover is complete only when it has them.
func (a *dumpLoader) offerLibraries(tries int) {
	n, libraries := a.node, a.load.libraries
	add := func(present *script.Libraries) (*script.Libraries, error) { return present.With(libraries, true) }
	n.ports.Cluster.ChangeLibraries(add, func(err error) {
		actor.After(n.sys, restoreAgain, n.loaderRef, loaderMessage(librariesOffered{err, tries + 1}))
	})
}

// offered ends the takeover, or offers the libraries again.
func (a *dumpLoader) offered(m librariesOffered) {
	if m.err != nil && m.tries < librariesTries {
		a.offerLibraries(m.tries)
		return
	}
	if m.err != nil {
		a.load.fail(fmt.Errorf("libraries of functions: %w", m.err))
	}
	a.load.libraries = nil
	a.end()
}
