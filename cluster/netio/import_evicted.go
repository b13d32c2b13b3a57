package netio

import (
	"cmp"
	"fmt"
	"strconv"

	"duva/cluster/importer"
)

// evictions has the number of keys that servers have evicted, by their run_id. Each replica of a shard counts its evictions.
type evictions map[string]int64

// countEvictions asks the servers that run the commands of the lanes. After an error some are missing in the result.
func (m *importing) countEvictions() (evictions, error) {
	counts, asked := evictions{}, map[string]bool{}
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
		info, err := c.ask("INFO", "server", "stats")
		c.close()
		if err != nil {
			return counts, err
		}
		facts := importer.Facts(string(info.Text))
		if counts[facts["run_id"]], err = strconv.ParseInt(facts["evicted_keys"], 10, 64); err != nil {
			return counts, err
		}
	}
	return counts, nil
}

// since returns a lower bound for the evictions after an earlier count. If a server is not in that, or its counter was reset, all of
// its evictions count.
func (e evictions) since(before evictions) (most int64) {
	for id, n := range e {
		if n >= before[id] {
			n -= before[id]
		}
		most = max(most, n)
	}
	return most
}

// missing returns an error if some of the keys or writes that the source has sent so far are not here.
func (m *importing) missing() error {
	m.mu.Lock()
	left, before := m.plan.Left(), m.evicted
	m.mu.Unlock()
	if left != "" {
		return fmt.Errorf("this server does not support some writes of the source (%s): FINISH FORCE leaves them out", left)
	}
	now, err := m.countEvictions()
	if err != nil {
		return fmt.Errorf("it is not known whether keys were evicted: %w", err)
	}
	if n := now.since(before); n > 0 {
		return fmt.Errorf("%d or more keys were evicted here during the import: raise maxmemory and import again, or accept the loss with FINISH FORCE", n)
	}
	return nil
}
