package importio

import (
	"bytes"
	"regexp"
	"slices"

	"duva/resp"
)

var libraryExists = regexp.MustCompile(`^ERR Library '(\w+)' already exists$`)

// repeatsLibraryChange reports whether a FUNCTION command has failed only because it has its effect already. Each
// master of a Redis Cluster has the same libraries, so the import of another one may have loaded or deleted them.
func (m *importing) repeatsLibraryChange(job *laneJob, fault string) bool {
	exists := libraryExists.FindStringSubmatch(fault)
	if exists == nil {
		return fault == "ERR Library not found"
	}
	c, err := m.dialLeader(0) // this node may not know the library yet
	if err != nil {
		return false
	}
	defer c.Close()
	libraries, err := c.Ask("FUNCTION", "LIST", "WITHCODE", "LIBRARYNAME", exists[1])
	args := job.args()
	return err == nil && slices.ContainsFunc(libraries.List, func(library resp.Value) bool {
		return bytes.Equal(fact(library, "library_code").Text, args[len(args)-1])
	})
}
