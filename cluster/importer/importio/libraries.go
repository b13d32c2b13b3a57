package importio

import (
	"bytes"
	"regexp"
	"slices"

	"duva/resp"
)

var libraryExists = regexp.MustCompile(`^ERR Library '(\w+)' already exists$`)

// repeatsLibraryChange reports whether a FUNCTION command failed only because its change is already in place. All
// masters of a Redis Cluster have the same libraries, so an import from another master may already have loaded or
// deleted them.
func (m *importing) repeatsLibraryChange(job *laneJob, errText string) bool {
	exists := libraryExists.FindStringSubmatch(errText)
	if exists == nil {
		return errText == "ERR Library not found"
	}
	c, err := m.dialLeader(0) // ask the leader, because this node may not have the library yet
	if err != nil {
		return false
	}
	defer c.Close()
	libraries, err := c.Ask("FUNCTION", "LIST", "WITHCODE", "LIBRARYNAME", exists[1])
	args := job.args()
	return err == nil && slices.ContainsFunc(libraries.List, func(library resp.Value) bool {
		return bytes.Equal(infoField(library, "library_code").Text, args[len(args)-1])
	})
}
