package admincli

import (
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"duva/config"
	"duva/resp"
)

// questionTime is how long NotePolicies waits for each reply.
const questionTime = 2 * time.Second

// NotePolicies makes --check report that an upgrade will restrict evictions, because the policies in the running
// cluster differ. No file has the policies of a sharded or in-memory cluster, so it asks the server that is running
// with cfg, and the members that this server lists. It ignores nodes that don't answer, and a cluster that has
// reached the feature level upgraded.
func NotePolicies(cfg *config.Config, upgraded int) {
	own := func() (net.Conn, error) { return dialOwn(cfg) }
	_, rest, _ := strings.Cut(string(question(cfg, own, "INFO", "cluster").Text), "cluster_level:")
	number, _, _ := strings.Cut(rest, "\r")
	if present, err := strconv.Atoi(number); err != nil || present >= upgraded {
		return
	}
	addresses := memberAddresses(string(question(cfg, own, "CLUSTER", "MEMBERS").Text))
	policies := make([]config.Policy, len(addresses))
	var asking sync.WaitGroup
	for i, address := range addresses {
		dial := func() (net.Conn, error) { return dialOther(cfg, address) }
		if address == "" {
			dial = own
		}
		asking.Go(func() {
			if pair := question(cfg, dial, "CONFIG", "GET", "maxmemory-policy").List; len(pair) == 2 {
				policies[i] = config.Policy(pair[1].Text)
			}
		})
	}
	asking.Wait()
	if strict, loose := extremes(policies); strict.Protection() != loose.Protection() {
		cfg.NoteChange("maxmemory-policy is %s on some nodes of this cluster, but %s on others. The policy that "+
			"evicts least applies to all nodes, so a full cluster may reject writes with OOM. Give all nodes the "+
			"same policy", strict, loose)
	}
}

// question returns the reply to a command, or the zero value if there is none in time.
func question(cfg *config.Config, dial func() (net.Conn, error), command ...string) resp.Value {
	nc, err := dial()
	if err != nil {
		return resp.Value{}
	}
	defer time.AfterFunc(questionTime, func() { _ = nc.Close() }).Stop()
	asked := *cfg
	asked.Do = command
	reply, _ := doAt(nc, &asked)
	return reply
}

// memberAddresses returns the client addresses in the reply to CLUSTER MEMBERS, with "" for the node that sent it.
func memberAddresses(members string) (addresses []string) {
	for line := range strings.Lines(members) {
		switch fields := strings.Fields(line); {
		case len(fields) < 3:
		case strings.Contains(fields[2], "myself"):
			addresses = append(addresses, "")
		default:
			address, _, _ := strings.Cut(fields[1], "@")
			addresses = append(addresses, bracketed(address))
		}
	}
	return addresses
}

// extremes returns the policies that evict least and most, ignoring empty ones.
func extremes(policies []config.Policy) (strict, loose config.Policy) {
	for _, p := range policies {
		if p != "" && (strict == "" || p.Protection() > strict.Protection()) {
			strict = p
		}
		if p != "" && (loose == "" || p.Protection() < loose.Protection()) {
			loose = p
		}
	}
	return strict, loose
}
