package setup

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"duva/config"
	"duva/persist/datadir"
)

// deployment describes the nodes and their settings, as recorded in init.conf.
type deployment struct {
	mode  string // "replicated" or "cluster"; "" if standalone, or if a later run omits the flag
	nodes []node
	names []string      // extra names for the certificates
	lines []config.Pair // the additional settings, which go into every node's duva.conf
	bind  []string      // the value of bind in lines, or nil if each node gets its own
}

// node is an address in --join.
type node struct {
	host     string // a lowercase name, or an IP address in canonical form
	port     string
	peerPort string
}

// reserved lists the settings that --init chooses itself.
var reserved = strings.Fields(`tls-port tls-cert-file tls-key-file tls-key-file-pass tls-ca-cert-file
	tls-cluster cluster-secret-file cluster-port cluster-announce-ip cluster-announce-port cluster-announce-hostname`)

// describe returns the deployment that the flags, or the lines of init.conf, ask for. The argument first is true if no
// earlier run has set up any nodes.
func describe(cfg *config.Config, first bool) (d deployment, err error) {
	if cfg.Replicated {
		d.mode = "replicated"
	} else if cfg.Cluster {
		d.mode = "cluster"
	}
	hasPort := false
	for _, line := range cfg.Init.Lines {
		switch name := line.Name; {
		case slices.Contains(reserved, name):
			return d, fmt.Errorf("--init chooses %s itself: remove that setting, and edit the generated duva.conf if "+
				"you need a different value", name)
		case name == "requirepass" && (cfg.RequirePass == "" || strings.TrimSpace(cfg.RequirePass) != cfg.RequirePass):
			return d, errors.New("the password is empty, or starts or ends with whitespace: choose another one, or " +
				"omit it to have one generated")
		case name == "tls-names":
			for word := range strings.SplitSeq(strings.ReplaceAll(line.Value, " ", ","), ",") {
				host, usable := parseHost(word)
				if !usable && !hostName.MatchString(strings.TrimPrefix(host, "*.")) {
					return d, fmt.Errorf("--tls-names contains %q: list only host names or IP addresses, without "+
						"ports", word)
				}
				d.names = union(d.names, host)
			}
		case name == "port":
			hasPort = true
		case name == "bind":
			d.bind, d.lines = cfg.Bind, append(d.lines, line)
		case !slices.Contains([]string{"replicated", "cluster", "join", "requirepass"}, name):
			d.lines = append(d.lines, line)
		}
	}
	if first && d.mode != "" && cfg.SpreadList() != "" && d.setting("pipeline-order") == "" {
		d.lines = append(d.lines, config.Pair{Name: "pipeline-order", Value: string(config.OrderOfHome)})
	}
	// Predis refuses to read from a replica that reports the role master.
	if first && cfg.SentinelPort != 0 && d.setting("follower-role") == "" {
		d.lines = append(d.lines, config.Pair{Name: "follower-role", Value: "slave"})
	}
	targets := cfg.Join
	switch alone := len(targets) == 0 && d.mode == ""; {
	case hasPort && !alone:
		return d, errors.New("each node takes its port from --join: remove --port")
	case alone && (first || hasPort):
		targets = []string{net.JoinHostPort(d.ownHost(), fmt.Sprint(cfg.Port))}
	}
	for _, target := range targets {
		n, err := parseNode(target)
		if err != nil {
			return d, err
		}
		d.nodes = append(d.nodes, n)
	}
	return d, nil
}

// ownHost returns the host for a standalone server when --join is not given.
func (d deployment) ownHost() string {
	if d.bind == nil {
		return "localhost"
	}
	return strings.TrimPrefix(d.bind[0], "-")
}

// hostName matches a name that is valid in a certificate. The last label must not be a number, which rules out mistyped
// IP addresses.
var hostName = regexp.MustCompile(`^([\w-]{1,63}\.)*[\w-]*[a-z][\w-]*$`)

// parseNode parses an address of the form host:port[@cluster-port].
func parseNode(target string) (node, error) {
	address, _, _ := strings.Cut(target, "@")
	host, port, _ := net.SplitHostPort(address)
	_, peerPort, _ := net.SplitHostPort(config.PeerAddress(target))
	host, usable := parseHost(host)
	if !usable || port == "0" {
		return node{}, fmt.Errorf("clients cannot connect to %s: specify the host name or address and the port that "+
			"they will use, as in --join cache.example.com:6379", address)
	}
	return node{host, port, peerPort}, nil
}

// parseHost returns the canonical form of a host name or IP address, and whether clients can connect to it.
func parseHost(host string) (_ string, usable bool) {
	if ip, err := netip.ParseAddr(host); err == nil {
		ip = ip.Unmap()
		return ip.String(), ip.IsGlobalUnicast() || ip.IsLoopback()
	}
	host = strings.ToLower(host)
	return host, hostName.MatchString(host)
}

// union appends the items that are not already in list. It never modifies list's backing array.
func union(list []string, further ...string) []string {
	for _, item := range further {
		if !slices.Contains(list, item) {
			list = append(slices.Clip(list), item)
		}
	}
	return list
}

// certified returns the names for a node's certificate. They include all nodes' names, because go-redis and Redisson
// verify every node against the first name that they were given.
func (d deployment) certified(n node) []string {
	names := union([]string{n.host}, d.names...)
	for _, other := range d.nodes {
		names = union(names, other.host)
	}
	if slices.Contains(names, "localhost") { // most clients default to 127.0.0.1
		names = union(names, "127.0.0.1", "::1")
	}
	return names
}

// neighbours returns the nodes on the same machine as n, including n.
func (d deployment) neighbours(n node) []node {
	return slices.DeleteFunc(slices.Clone(d.nodes), func(o node) bool { return o.host != n.host && !n.isLocal() })
}

// setting returns the value of an additional setting, or "".
func (d deployment) setting(name string) (value string) {
	for _, line := range d.lines {
		if line.Name == name {
			value = line.Value
		}
	}
	return value
}

// address returns the address for clients.
func (n node) address() string { return net.JoinHostPort(n.host, n.port) }

// hasCustomPeerPort reports whether the cluster port is not the default.
func (n node) hasCustomPeerPort() bool {
	return config.PeerAddress(n.address()) != net.JoinHostPort(n.host, n.peerPort)
}

// folder returns the name of the node's folder. It avoids colons, which scp and Windows would misinterpret.
func (n node) folder() string { return strings.ReplaceAll(n.host, ":", "_") + "-" + n.port }

// isLocal reports whether the node is reachable only from its own machine.
func (n node) isLocal() bool { return n.host == "localhost" || net.ParseIP(n.host).IsLoopback() }

func (n node) isIPv4() bool { return net.ParseIP(n.host).To4() != nil }
func (n node) isIPv6() bool { return strings.Contains(n.host, ":") }

// joinList formats nodes as a value for join.
func joinList(nodes []node) string {
	var all []string
	for _, n := range nodes {
		if n.hasCustomPeerPort() {
			all = append(all, n.address()+"@"+n.peerPort)
		} else {
			all = append(all, n.address())
		}
	}
	return strings.Join(all, ",")
}

// check returns an error if the nodes cannot work together.
func (d deployment) check() error {
	switch {
	case len(d.nodes) == 0:
		return errors.New("a cluster needs the addresses of all its nodes: add them with --join a:6379,b:6379,c:6379")
	case len(d.nodes) > 1 && d.mode == "":
		return errors.New("multiple nodes require --replicated (every node holds all keys) or --cluster (keys are " +
			"sharded across nodes); for standalone servers, use a separate directory for each")
	}
	first, taken := d.nodes[0], map[string]bool{}
	for _, n := range d.nodes {
		for _, address := range []string{n.address(), net.JoinHostPort(n.host, n.peerPort)} {
			if taken[address] {
				return fmt.Errorf("--join uses %s twice: each node needs its own client port and cluster port", address)
			}
			taken[address] = true
		}
		if n.isLocal() != first.isLocal() {
			return fmt.Errorf("%s and %s cannot reach each other: replace the loopback address with one that other "+
				"machines can use", first.address(), n.address())
		}
		if n.host != first.host && d.bind != nil && !slices.ContainsFunc(d.bind, everywhere) {
			return errors.New("--bind would give every machine the same address: remove it, and each node gets its " +
				"own bind setting")
		}
	}
	if d.bind == nil && slices.ContainsFunc(d.nodes, node.isIPv4) && slices.ContainsFunc(d.nodes, node.isIPv6) {
		return errors.New("IPv4-only and IPv6-only nodes cannot exchange UDP packets: use one address family, or add " +
			"--bind '*' '::*' if every machine has both")
	}
	return nil
}

// everywhere reports whether a bind address is a wildcard for all of a machine's addresses.
func everywhere(host string) bool {
	return strings.HasSuffix(host, "*") || net.ParseIP(host).IsUnspecified()
}

// mistakes returns warnings about a new node's settings that are valid but probably unintended.
func (d deployment) mistakes(n node, cfg *config.Config) (all []string) {
	const each = ": set a different value in each node's " + settingsFile
	if len(d.nodes) > 1 && cfg.AvailabilityZone != "" {
		all = append(all, "all nodes have the same availability-zone"+each)
	}
	if cfg.HTTPPort != 0 && d.setting("http-port") != "" && len(d.neighbours(n)) > 1 {
		all = append(all, "several nodes on one machine have the same http-port, so only one of them can start"+each)
	}
	public := func(host string) bool { return !node{host: strings.TrimPrefix(host, "-")}.isLocal() }
	if cfg.HTTPPort != 0 && !cfg.HTTPTLS && slices.ContainsFunc(cfg.HTTPBind, public) {
		all = append(all, "with this http-bind, the password is sent over the network unencrypted: add http-tls yes")
	}
	for _, name := range d.certified(n) {
		if strings.Contains(name, "_") {
			all = append(all, "Java clients reject the host name "+name+" in TLS: use one without an underscore")
		}
	}
	return all
}

// extend returns the deployment that results from a later run. Such a run may omit any flag. It can change the nodes,
// add certificate names, and make a standalone server replicated. hasFolder reports whether a node's folder exists.
func (d deployment) extend(asked deployment, hasFolder func(node) bool) (deployment, error) {
	d.names = union(d.names, asked.names...)
	if d.mode == "" && asked.mode == "replicated" && len(asked.nodes) > 0 {
		d.mode = asked.mode
	}
	if d.mode == "" && asked.mode != "" {
		return d, errors.New("to turn a standalone server into a cluster, use --replicated and list all nodes in " +
			"--join; you can shard it later with CLUSTER SPLIT")
	}
	if asked.mode != "" && asked.mode != d.mode {
		return d, fmt.Errorf("this directory was created without --%s: remove that flag, or choose another "+
			"directory", asked.mode)
	}
	for _, line := range asked.lines {
		if !slices.Contains(d.lines, line) { // don't show the value, which may be a secret
			return d, fmt.Errorf("--%s differs from the first run, and later runs do not change settings: remove the "+
				"flag, or add the setting to %s and to each node's %s", line.Name, recordFile, settingsFile)
		}
	}
	if len(asked.nodes) == 0 {
		return d, nil
	}
	for _, n := range d.nodes {
		if !slices.Contains(asked.nodes, n) && hasFolder(n) {
			return d, fmt.Errorf("%s was set up by an earlier run, but is not in --join: list all nodes there. If "+
				"that node has left the cluster, delete its folder %s. If you never started any node, delete the "+
				"whole directory",
				joinList([]node{n}), n.folder())
		}
		if !slices.Contains(asked.nodes, n) { // clients may still verify the other nodes against this name
			d.names = union(d.names, n.host)
		}
	}
	if len(d.common(asked)) == 0 {
		return d, fmt.Errorf("the new nodes would not find the cluster: also list the existing nodes in --join (%s)",
			joinList(d.nodes))
	}
	d.nodes = asked.nodes
	return d, nil
}

// common returns the nodes that two deployments share.
func (d deployment) common(other deployment) []node {
	return slices.DeleteFunc(slices.Clone(d.nodes), func(n node) bool { return !slices.Contains(other.nodes, n) })
}

// record returns the contents of init.conf.
func (d deployment) record() []byte {
	text := "# duva --init reads this file on later runs, and applies these settings to new nodes.\n"
	if d.mode != "" {
		text += d.mode + " yes\n"
	}
	if len(d.names) > 0 {
		text += "tls-names " + strings.Join(d.names, ",") + "\n"
	}
	return []byte(text + "join " + joinList(d.nodes) + "\n" + d.additionalLines())
}

// additionalLines formats the additional settings. The origin lines come last, because a setting such as ttl could be
// mistaken for an option of an origin line above it.
func (d deployment) additionalLines() string {
	var others, origins string
	for _, line := range d.lines {
		if text := line.Name + " " + line.Value + "\n"; line.Name == "origin" {
			origins += text
		} else {
			others += text
		}
	}
	return others + origins
}

// settings returns the contents of a node's duva.conf. The argument join holds the nodes for its join setting.
func (d deployment) settings(n node, join []node, httpPort int) []byte {
	preset := func(comment, name, value string) string {
		if d.setting(name) != "" {
			return ""
		}
		return comment + name + " " + value + "\n"
	}
	text := fmt.Sprintf(`# Configuration for %s. Run "duva --help" to see all settings.
# "duva --init" keeps your changes to this file. It only updates join when a node leaves.

# Paths are relative to this file. That includes dir, unless the server runs under systemd.
relative-to file
%s
# Clients must use TLS and authenticate with the password.
%sport 0
tls-port %s
tls-cert-file %s
tls-key-file %s
tls-ca-cert-file %s
requirepass-file %s
`, n.address(), preset("", "dir", datadir.Subfolder), d.bindLine(n), n.port,
		certificateFile, keyFile, rootsFile, passwordFile)
	text += preset("", "tls-auth-clients", "no")
	text += preset("\n# HTTP port for the console, metrics, /readyz and backups.\n", "http-port", fmt.Sprint(httpPort))
	if d.setting("http-port") == "" { // the default port may be taken by redis_exporter
		text += preset("# The leading dash lets the server start even if that port is in use.\n", "http-bind",
			"-127.0.0.1")
	}
	if d.mode != "" {
		text += "\n# Nodes connect with TLS and the cluster secret. The announced name must be in the certificate.\n" +
			d.clusterLines(n, join) + "\n"
	}
	if len(d.lines) > 0 {
		text += "\n# Additional settings.\n" + d.additionalLines()
	}
	return []byte(text)
}

// clusterLines returns the lines that a cluster node needs and a standalone server does not, without a final newline.
func (d deployment) clusterLines(n node, join []node) string {
	text := fmt.Sprintf("%s yes\njoin %s\ntls-cluster yes\ncluster-secret-file %s\ncluster-announce-ip %s",
		d.mode, joinList(join), secretFile, n.host)
	if n.hasCustomPeerPort() {
		text += "\ncluster-port " + n.peerPort
	}
	return text
}

// bindLine returns a node's bind line, or "" if the additional settings include one. A node with a host name other than
// localhost listens on all addresses, because on its own machine the name may resolve to 127.0.1.1, or to a gateway's
// address.
func (d deployment) bindLine(n node) string {
	switch {
	case d.bind != nil:
		return ""
	case n.isLocal() || net.ParseIP(n.host) != nil:
		return "bind " + n.host + "\n"
	}
	return "bind * -::*\n"
}
