package netio

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"duva/cluster/cli/admincli"
	"duva/config"
)

// CheckConfined returns an error if protected mode would cut off a node that has no password, secret or mutual TLS from
// the rest of its cluster. self and others are the peer addresses in its log, if any. A name that does not resolve
// proves nothing, so it causes no error.
func CheckConfined(cfg *config.Config, self string, others []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), joinLookupTime)
	defer cancel()
	c := joinCheck{cfg: cfg, resolve: resolver(ctx)}
	_, announced := Announced(cfg, cfg.PeerPort())
	remote := c.remoteNode(announced, interfaceAddresses(), self, others)
	if remote == "" {
		return nil
	}
	return fmt.Errorf("protected mode rejects nodes on other hosts, such as %s, because this cluster has no password, "+
		"secret or mutual TLS, so anyone could join it and read all keys: give all nodes a requirepass or the same "+
		"cluster-secret-file, or set protected-mode no to open both ports to the network", remote)
}

// ListensOutside reports whether other hosts can reach the cluster port.
func ListensOutside(cfg *config.Config) bool {
	ctx, cancel := context.WithTimeout(context.Background(), joinLookupTime)
	defer cancel()
	return joinCheck{cfg: cfg, resolve: resolver(ctx)}.listensOutside()
}

// JoinNamesMember reports whether an address in join resolves to one of the members' peer addresses.
func JoinNamesMember(cfg *config.Config, members []string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), joinLookupTime)
	defer cancel()
	c := joinCheck{cfg: cfg, resolve: resolver(ctx)}
	own := interfaceAddresses()
	return slices.ContainsFunc(cfg.Join, func(target string) bool {
		host, port := splitTarget(config.PeerAddress(target))
		return slices.ContainsFunc(members, func(member string) bool {
			itsHost, itsPort := splitTarget(member)
			return port == itsPort && (c.shareAddress(host, itsHost) || c.isLoopback(host) && c.isAmong(itsHost, own))
		})
	})
}

// AskRunning returns the reply of the server that runs with this configuration, as --do prints it, or "" if there is
// none.
func AskRunning(cfg *config.Config, command ...string) string {
	asking := *cfg
	asking.Do = command
	var reply strings.Builder
	if !admincli.Responds(cfg) || admincli.Do(&asking, &reply) != nil {
		return ""
	}
	return reply.String()
}

// remoteNode returns the address of a node of this cluster that runs on another host, or "". The node announces the
// peer address announced, and its host has the addresses own. recorded and others are the peer addresses that its log
// has for itself and for the other members.
func (c joinCheck) remoteNode(announced string, own []netip.Addr, recorded string, others []string) string {
	if !c.listensOutside() { // other hosts can connect only through a local proxy
		return ""
	}
	ownHost, _ := splitTarget(announced)
	formerHost, _ := splitTarget(recorded)
	own = append(c.addresses(ownHost), own...)
	isRemote := func(address string) bool {
		host, _ := splitTarget(address)
		return !strings.EqualFold(host, ownHost) && len(c.addresses(host)) > 0 && !c.isLoopback(host) &&
			!c.isAmong(host, own)
	}
	targets := slices.Compact(slices.Sorted(slices.Values(c.cfg.Join)))
	// A member that has stayed at its address doesn't need join, which may name machines that are long gone.
	if i := slices.IndexFunc(targets, isRemote); i >= 0 && announced != recorded {
		return targets[i]
	}
	if len(targets) > len(others) && !slices.ContainsFunc(targets, isRemote) { // all members may have moved here
		return ""
	}
	for _, address := range others {
		// If the host has a new address, the other nodes on it have one too.
		if host, _ := splitTarget(address); host != formerHost && isRemote(address) {
			return address
		}
	}
	return ""
}

// isAmong reports whether host has one of the given addresses.
func (c joinCheck) isAmong(host string, addresses []netip.Addr) bool {
	return slices.ContainsFunc(c.addresses(host), func(a netip.Addr) bool { return slices.Contains(addresses, a) })
}
