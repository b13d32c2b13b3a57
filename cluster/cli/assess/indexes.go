package assess

import (
	"maps"

	"duva/cluster/cli/assess/estimate"
	"duva/cluster/importer/importio"
	"duva/cluster/node/indexset"
)

// addSearchInfo adds the fields of the search module, which Redis and Valkey omit from INFO all.
func (c *conn) addSearchInfo(info estimate.Info) {
	if info["module search"] != "" && !info.Duva() {
		reply, _ := c.do("INFO", "search") // the next command reports a connection failure
		maps.Copy(info, estimate.ParseInfo(string(reply.Text)))
	}
}

// readIndexes adds the definitions of the server's search indexes to the source. All nodes of a cluster have the same.
func (s *server) readIndexes() {
	if !s.source.MayHaveIndexes() {
		return
	}
	c := s.conns[0]
	err := c.use(0)
	list, listErr := c.ask("FT._LIST")
	if err != nil || listErr != nil || len(list.List) > indexset.MaxIndexes {
		s.source.MissIndex()
		return
	}
	for _, name := range list.List {
		info, err := c.ask("FT.INFO", string(name.Text))
		if err != nil {
			s.source.MissIndex()
			return
		}
		s.source.AddIndex(importio.IndexDefinition(string(name.Text), info))
	}
}
