package node

import (
	"fmt"

	"duva/actor"
	"duva/cache/script"
)

// librariesTries limits the attempts to give the libraries or the indexes of a dump to a new cluster, restoreAgain apart. They fail until
// its meta group has a leader. After the last one the takeover fails.
const librariesTries = 1500

// librariesOffered is the result of such an attempt.
type librariesOffered struct {
	err   error
	tries int
}

func (librariesOffered) toLoader() {}

// offerLibraries gives the libraries of the dump to the cluster, or if it has them, the definitions of the indexes. The takeover is
// complete only when it has both.
func (a *dumpLoader) offerLibraries(tries int) {
	n, libraries := a.node, a.load.libraries
	done := func(err error) {
		actor.After(n.sys, restoreAgain, n.loaderRef, loaderMessage(librariesOffered{err, tries + 1}))
	}
	if len(libraries) == 0 {
		n.ports.Indexes.Change(adding(a.load.indexes), done)
		return
	}
	add := func(present *script.Libraries) (*script.Libraries, error) { return present.With(libraries, true) }
	n.ports.Cluster.ChangeLibraries(add, done)
}

// offered continues the takeover, or offers the same again.
func (a *dumpLoader) offered(m librariesOffered) {
	if m.err != nil && m.tries < librariesTries {
		a.offerLibraries(m.tries)
		return
	}
	what := "libraries of functions"
	if len(a.load.libraries) == 0 {
		what, a.load.indexes = "search indexes", nil
	}
	if m.err != nil {
		a.load.fail(fmt.Errorf("%s: %w", what, m.err))
	}
	a.load.libraries = nil
	a.end()
}
