package netio

import (
	"cmp"
	"fmt"
	"strconv"

	"duva/cluster/importer"
)

// counters has a counter of INFO for each server, by its run_id.
type counters map[string]int64

// census has figures of the servers that run the commands of the lanes.
type census struct {
	evictions, flushes counters // each replica of a shard counts its evictions
	keys               importer.Count
}

// takeCensus asks these servers. After an error some are missing in the result.
func (m *importing) takeCensus() (census, error) {
	counts, asked := census{evictions: counters{}, flushes: counters{}}, map[string]bool{}
	for shard := range m.target.Lanes() {
		address, _ := m.srv.node.Leader(shard)
		if asked[address] {
			continue
		}
		asked[address] = true
		nc, err := m.srv.dialShard(m.running, shard)
		if err != nil {
			return counts, err
		}
		c := &redisConn{wire: newWire(m.running, nc), server: &redisServer{address: cmp.Or(address, "this server")}}
		info, err := c.ask("INFO", "server", "stats", "commandstats", "keyspace")
		c.close()
		if err != nil {
			return counts, err
		}
		facts := importer.Facts(string(info.Text))
		counts.keys.Add(facts)
		counts.flushes[facts["run_id"]] = flushCalls(facts)
		if counts.evictions[facts["run_id"]], err = strconv.ParseInt(facts["evicted_keys"], 10, 64); err != nil {
			return counts, err
		}
	}
	return counts, nil
}

// since returns a lower bound for the events after an earlier count. If a server is not in that, or its counter was reset, all of
// its events count.
func (e counters) since(before counters) (most int64) {
	for id, n := range e {
		if n >= before[id] {
			n -= before[id]
		}
		most = max(most, n)
	}
	return most
}

// missing returns an error if some of the keys or writes that the source has sent so far are not here. source has its keys if it
// refuses writes, and is zero before.
func (m *importing) missing(source importer.Count) error {
	m.mu.Lock()
	left, before := m.plan.Left(), m.before
	m.mu.Unlock()
	if left != "" {
		return fmt.Errorf("this server does not support some writes of the source (%s): FINISH FORCE leaves them out", left)
	}
	now, err := m.takeCensus()
	if err != nil {
		return fmt.Errorf("it is not known whether keys were evicted: %w", err)
	}
	if n := now.evictions.since(before.evictions); n > 0 {
		return fmt.Errorf("%d or more keys were evicted here during the import: raise maxmemory and import again, or accept the loss with FINISH FORCE", n)
	}
	return m.lost(source, now)
}
