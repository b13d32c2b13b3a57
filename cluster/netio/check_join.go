package netio

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/config"
)

// joinLookupTime limits how long JoinWarnings delays a startup. After that, host names count as unresolved.
const joinLookupTime = time.Second

// JoinWarnings returns the probable mistakes in join and bind. member says whether the data directory already belongs
// to a cluster, whose nodes may no longer be the ones in join.
func JoinWarnings(cfg *config.Config, member bool) []string {
	ctx, cancel := context.WithTimeout(context.Background(), joinLookupTime)
	defer cancel()
	return joinCheck{cfg: cfg, resolve: resolver(ctx)}.warnings(member)
}

// resolver returns a joinCheck.resolve that finds no addresses after ctx has ended.
func resolver(ctx context.Context) func(string) []netip.Addr {
	return func(host string) []netip.Addr {
		addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // only --check reports lookup errors
		return addresses
	}
}

// joinCheck compares the addresses in join with those on which the server listens.
type joinCheck struct {
	cfg     *config.Config
	resolve func(name string) []netip.Addr
}

func (c joinCheck) warnings(member bool) (all []string) {
	if warning := c.cfg.ReplicaOfWarning(); warning != "" && !member {
		return []string{warning} // advice about bind would only distract from the real mistake
	}
	targets := slices.Compact(slices.Sorted(slices.Values(c.cfg.Join)))
	if len(targets) == 0 {
		return nil
	}
	if target := c.unreachableFrom(targets); target != "" {
		all = append(all, fmt.Sprintf("other nodes cannot reach this server, because bind has only loopback "+
			"addresses while join lists %s; add this machine's address to bind, unless a proxy forwards the traffic",
			target))
	}
	if member {
		return all
	}
	if target := c.withClusterPort(targets); target != "" {
		all = append(all, fmt.Sprintf("join lists %s, but %d is this node's cluster port; list the client ports, "+
			"such as %d", target, c.cfg.PeerPort(), c.cfg.AnnouncedPort()))
	}
	// Two nodes cannot fail over. Warn only if this node is one of the two in the list, because otherwise it is a third
	// one. With a replication factor of 1, nobody expects a failover.
	if len(targets) == 2 && c.cfg.ReplicationFactor > 1 && slices.ContainsFunc(targets, c.isSelf) {
		all = append(all, config.TwoNodesWarning)
	}
	return all
}

// unreachableFrom returns a target that is not a loopback address if the server listens only on loopback addresses, or
// else "".
func (c joinCheck) unreachableFrom(targets []string) string {
	if c.listensOutside() {
		return ""
	}
	for _, target := range targets {
		if host, _ := splitTarget(target); !c.isLoopback(host) {
			return target
		}
	}
	return ""
}

// listensOutside reports whether the cluster port is bound to any address but loopback addresses.
func (c joinCheck) listensOutside() bool {
	return slices.ContainsFunc(c.cfg.PeerEndpoints(), func(e config.Endpoint) bool {
		host, _ := splitTarget(e.Address)
		return !c.isLoopback(host)
	})
}

// withClusterPort returns a target that has this node's cluster port in place of a client port, or else "". If the list
// also has this node's client port, it assumes that other machines really do serve clients on the cluster port.
func (c joinCheck) withClusterPort(targets []string) string {
	hasClientPort := slices.ContainsFunc(targets, func(target string) bool {
		_, port := splitTarget(target)
		return port == c.cfg.AnnouncedPort()
	})
	for _, target := range targets {
		host, port := splitTarget(target)
		suspect := port == c.cfg.PeerPort() && port != c.cfg.AnnouncedPort() && !strings.Contains(target, "@")
		if suspect && (!hasClientPort || c.isOwnHost(host)) {
			return target
		}
	}
	return ""
}

func (c joinCheck) isSelf(target string) bool {
	host, port := splitTarget(target)
	return slices.Contains([]int{c.cfg.Port, c.cfg.TLSPort, c.cfg.AnnouncedPort()}, port) && c.isOwnHost(host)
}

// isOwnHost reports whether the server announces host, or listens on one of its addresses.
func (c joinCheck) isOwnHost(host string) bool {
	if strings.EqualFold(host, c.cfg.ClusterAnnounceIP) {
		return true
	}
	var own []netip.Addr
	for _, e := range c.cfg.PeerEndpoints() {
		bound, _ := splitTarget(e.Address)
		own = append(own, c.addresses(bound)...)
	}
	everywhere := slices.ContainsFunc(own, netip.Addr.IsUnspecified)
	if everywhere {
		own = append(own, interfaceAddresses()...)
	}
	return slices.ContainsFunc(c.addresses(host), func(a netip.Addr) bool {
		return slices.Contains(own, a) || everywhere && a.IsLoopback()
	})
}

// isLoopback reports whether host resolves, and only to loopback addresses.
func (c joinCheck) isLoopback(host string) bool {
	addresses := c.addresses(host)
	return len(addresses) > 0 && !slices.ContainsFunc(addresses, func(a netip.Addr) bool { return !a.IsLoopback() })
}

// addresses returns the IP addresses of a host name or an IP address.
func (c joinCheck) addresses(host string) (all []netip.Addr) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a.Unmap()}
	}
	for _, a := range c.resolve(host) {
		all = append(all, a.Unmap())
	}
	return all
}

// interfaceAddresses returns the IP addresses of this machine, or none if the system does not reveal them.
func interfaceAddresses() (all []netip.Addr) {
	addresses, _ := net.InterfaceAddrs()
	for _, a := range addresses {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			all = append(all, prefix.Addr())
		}
	}
	return all
}

// splitTarget returns the host and the first port of a valid host:port[@cluster-port].
func splitTarget(target string) (host string, port int) {
	address, _, _ := strings.Cut(target, "@")
	host, digits, _ := net.SplitHostPort(address)
	port, _ = strconv.Atoi(digits)
	return host, port
}
