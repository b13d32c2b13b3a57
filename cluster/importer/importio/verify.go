package importio

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"duva/cluster/importer"
)

// counters maps each server's run_id to the value of one INFO counter.
type counters map[string]int64

// targetStats holds INFO statistics from the servers that receive the keys. An acknowledged write can still be evicted
// or flushed before an import or restore ends, which would then report success with keys missing. To detect that, the
// statistics are collected before and after, and compared.
type targetStats struct {
	evictions, flushes counters // every replica of a shard counts the same evictions, so they must not be summed
	keys               importer.Count
	identity           string // see identityOf
	otherOrigins       error  // set if a leader may send keys to an origin that this node does not know
}

// askTargetStats collects the statistics from all shard leaders. On error, the result is incomplete.
func (m *importing) askTargetStats() (targetStats, error) {
	counts := targetStats{evictions: counters{}, flushes: counters{}}
	for shard := range m.srv.ShardOfEachLeader {
		c, err := m.dialLeader(shard)
		if err != nil {
			return counts, err
		}
		info, err := c.Ask("INFO", "server", "stats", "commandstats", "keyspace", "origin", "replication")
		_ = c.Close()
		if err != nil {
			return counts, err
		}
		facts := importer.Facts(string(info.Text))
		counts.keys.Add(facts)
		counts.identity = identityOf(facts)
		if other := facts["origins_differ_from"]; other != "" && other != "none" {
			counts.otherOrigins = fmt.Errorf("no key has changed: %s has other origins than %s, so old values could "+
				"reach a database: give all nodes the same origin settings", other, c.Name)
		}
		counts.flushes[facts["run_id"]] = flushCalls(facts)
		if counts.evictions[facts["run_id"]], err = strconv.ParseInt(facts["evicted_keys"], 10, 64); err != nil {
			return counts, err
		}
	}
	return counts, nil
}

// ShardOfEachLeader yields one shard for each node that leads any.
func (s *Server) ShardOfEachLeader(yield func(shard int) bool) {
	seen := map[string]bool{}
	for _, shard := range s.Node.RoutedLayout().Present() {
		address, _ := s.Node.Leader(shard)
		if !seen[address] && !yield(shard) {
			return
		}
		seen[address] = true
	}
}

// identityOf returns an ID from a server's INFO fields. Only nodes of the same replicated cluster share an ID.
func identityOf(facts map[string]string) string {
	if facts["replicated_role"] != "" {
		return facts["master_replid"]
	}
	return facts["run_id"]
}

// since returns a lower bound on the number of events since an earlier reading. If a server is missing from that
// reading, or its counter was reset, all of its events count.
func (e counters) since(before counters) (highest int64) {
	for id, n := range e {
		if n >= before[id] {
			n -= before[id]
		}
		highest = max(highest, n)
	}
	return highest
}

// checkComplete returns an error if any keys or writes that the source has sent so far are missing locally. The
// argument holds the source's key counts if it has stopped running writes, and is zero otherwise.
func (m *importing) checkComplete(source importer.Count) error {
	m.mu.Lock()
	left, before := m.plan.Left(), m.before
	m.mu.Unlock()
	if left != "" {
		return fmt.Errorf(
			"this server does not support some writes of the source (%s): FINISH FORCE leaves them out", left)
	}
	now, err := m.askTargetStats()
	if err != nil {
		return fmt.Errorf("it is not known whether keys were evicted: %w", err)
	}
	if n := now.evictions.since(before.evictions); n > 0 {
		return fmt.Errorf("%d or more keys were evicted here during the import: raise maxmemory and import again, or accept the loss with FINISH FORCE", n)
	}
	return m.checkNoKeysLost(source, now)
}

// This server's clients may delete keys that an import has copied, so FINISH compares the two sides. Key counts alone
// prove a loss only for keys without a TTL, because each side deletes expired keys on its own schedule.

// flushCalls returns the number of FLUSHALL and FLUSHDB calls in the fields of INFO commandstats.
func flushCalls(facts map[string]string) int64 {
	return importer.Calls(facts, "flushall") + importer.Calls(facts, "flushdb")
}

// checkNoKeysLost returns an error if some of the source's keys are missing locally. It assumes that the source is
// running no writes, and that all earlier ones have been applied.
func (m *importing) checkNoKeysLost(source importer.Count, now targetStats) error {
	const remedy = "delete the copied keys and import again, or accept the loss with FINISH FORCE"
	m.mu.Lock()
	flushes, before := m.flushes, m.before
	source.Lasting -= m.plan.Losses.Skipped()
	m.mu.Unlock()
	if now.keys.All < source.All && now.flushes.since(before.flushes) > flushes {
		return errors.New("a client has flushed this server during the import: " + remedy)
	}
	// The check is skipped with origins, because they give keys a TTL.
	if n := source.Lasting - now.keys.Lasting; n > 0 && len(m.srv.Node.Config().Origins) == 0 {
		return fmt.Errorf("%d or more keys of the source are missing here. If leaders have just changed, repeat FINISH. Otherwise a client "+
			"has deleted them: %s", n, remedy)
	}
	return nil
}

// missingUsers returns the source's users that do not exist on this server. If the source will not list its users, only
// the one that the import authenticated as is checked.
func (m *importing) missingUsers(c *sourceConn) (names []string) {
	list, _ := c.Ask("ACL", "USERS")
	for _, v := range list.List {
		names = append(names, string(v.Text))
	}
	if len(names) == 0 && m.source.User != "" {
		names = append(names, m.source.User)
	}
	here := m.srv.Node.Users()
	return slices.DeleteFunc(names, func(name string) bool { return here.Get(name) != nil })
}
