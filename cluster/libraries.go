package cluster

import (
	"duva/cache/script"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/shareddefs"
	"duva/cluster/topology"
)

// ChangeLibraries implements node.Cluster.
func (m *Member) ChangeLibraries(change func(*script.Libraries) (*script.Libraries, error), done func(error)) {
	m.editTexts(shareddefs.Libraries, done, func(a *memberActor) ([]topology.TextChange, error) {
		next, err := change(m.Node.Libraries())
		if err != nil {
			return nil, err
		}
		return shareddefs.OfLibraries(next).Since(a.texts.Of(shareddefs.Libraries)), nil
	})
}

// applyLibraries puts the libraries of the cluster in force.
func (m *Member) applyLibraries(next *topology.Texts) {
	sources := sliceutil.Map(next.List, func(library topology.Text) string { return library.Body })
	if err := m.Node.SetLibraries(sources); err != nil {
		m.log.Error("this version cannot load one of the cluster's function libraries, so its functions are missing "+
			"on this node", "error", err)
	}
}
