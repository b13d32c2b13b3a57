package netio

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/importer"
)

// Clients of this server may delete keys that an import has copied. FINISH therefore compares the keys of both sides. Their numbers alone
// prove a loss only for keys without a deadline, because each side deletes expired keys at times of its own.

// flushCalls returns the calls of FLUSHALL and FLUSHDB in the facts of INFO commandstats.
func flushCalls(facts map[string]string) (sum int64) {
	for _, name := range []string{"cmdstat_flushall", "cmdstat_flushdb"} {
		calls, _, _ := strings.Cut(strings.TrimPrefix(facts[name], "calls="), ",")
		n, _ := strconv.ParseInt(calls, 10, 64) // a command without calls has no line
		sum += n
	}
	return sum
}

// lost returns an error if keys of the source are missing here. The source refuses writes, and all earlier ones have taken effect here.
func (m *importing) lost(source importer.Count, now census) error {
	const remedy = "delete the copied keys and import again, or accept the loss with FINISH FORCE"
	m.mu.Lock()
	flushes, before := m.flushes, m.before
	m.mu.Unlock()
	if now.keys.All < source.All && now.flushes.since(before.flushes) > flushes {
		return errors.New("a client has flushed this server during the import: " + remedy)
	}
	if n := source.Lasting - now.keys.Lasting; n > 0 && len(m.srv.node.Config().Origins) == 0 { // origins give keys a deadline
		return fmt.Errorf("%d or more keys of the source are missing here. If leaders have just changed, repeat FINISH. Otherwise a client "+
			"has deleted them: %s", n, remedy)
	}
	return nil
}

// missingUsers returns the users of the source that this server lacks. If the source does not list them, only the user of the import is known.
func (m *importing) missingUsers(c *redisConn) (names []string) {
	list, _ := c.ask("ACL", "USERS")
	for _, v := range list.List {
		names = append(names, string(v.Text))
	}
	if len(names) == 0 && m.source.User != "" {
		names = append(names, m.source.User)
	}
	here := m.srv.node.Users()
	return slices.DeleteFunc(names, func(name string) bool { return here.Get(name) != nil })
}
