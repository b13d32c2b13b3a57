package setup

import (
	"bytes"
	"fmt"
	"io/fs"
	"net"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"duva/config"
)

// Patterns for the duva.conf lines that a later run reads. It cannot simply load the file, which may refer to files on
// another machine.
var (
	joinLine     = regexp.MustCompile(`(?mi)^[ \t]*join[ \t]+([^\r\n]*)`)
	httpPortLine = regexp.MustCompile(`(?mi)^[ \t]*http-port[ \t]+(\d+)`)
	folderLine   = regexp.MustCompile(`(?mi)^[ \t]*relative-to[ \t].*`)
	listItem     = regexp.MustCompile(`[^\s,"']+`)
)

// values returns the items in the last line of a node's duva.conf that matches the given pattern.
func (p *planner) values(n node, line *regexp.Regexp) (items []string) {
	text, _ := p.read(path.Join(n.folder(), settingsFile)) // a new node has no such file
	for _, match := range line.FindAllSubmatch(text, -1) {
		items = listItem.FindAllString(string(match[1]), -1)
	}
	return items
}

// unknownTargets returns the addresses in a node's join setting that belong to neither this run nor the previous one.
func (p *planner) unknownTargets(n node) []string {
	targets := p.values(n, joinLine)
	if len(targets) == 2 && !strings.Contains(targets[1], ":") { // a host and a port, as in replicaof
		targets = []string{net.JoinHostPort(targets[0], targets[1])}
	}
	return slices.DeleteFunc(targets, func(target string) bool {
		other, _ := parseNode(target)
		return slices.Contains(p.known, other)
	})
}

// planSettings gives a node a duva.conf. If the file already exists, it updates at most the cluster settings, and
// returns the changed lines.
func (p *planner) planSettings(n node, join []node) (changed string) {
	d, name := p.deployment, path.Join(n.folder(), settingsFile)
	if !p.has(name) {
		p.copyNamedFiles(n)
		p.write(name, d.settings(n, join, p.httpPort(n)))
		cfg, err := config.Load([]string{name}, nil, p.read)
		if err == nil {
			p.warn(slices.Concat(cfg.Warnings, d.mistakes(n, cfg))...)
			err = cfg.CheckWithoutLog()
		}
		if err != nil {
			p.fail(fmt.Errorf("%s would not start with these settings:\n%w", n.address(), err))
		}
		return ""
	}
	own := p.unknownTargets(n)
	if len(own) > 0 {
		p.warn(fmt.Sprintf("the join setting in %s lists %s, which --init does not know about. Keep your own entries "+
			"in the file on that machine too, but remove any node that has left the cluster, or a restore will wait "+
			"for it", name, strings.Join(own, " ")))
	}
	if !p.updateJoins {
		return ""
	}
	old, err := p.read(name)
	p.fail(err)
	// Keep the addresses that the operator added to join. Listing a node twice is harmless, but if one were missing, a
	// restore could form two clusters.
	changed = "join " + joinList(join)
	text := joinLine.ReplaceAllLiteral(old, []byte(strings.Join(union([]string{changed}, own...), ",")))
	if p.grows {
		changed = d.clusterLines(n, join)
	}
	if !joinLine.Match(old) {
		text = append(text, "\n"+changed+"\n"...)
	}
	if !bytes.Equal(text, old) {
		p.write(name, text)
	}
	return changed
}

// httpPort returns a port that no other node on the machine uses. It is derived from the client port, so that two
// deployments can share a machine.
func (p *planner) httpPort(n node) int {
	const distance, highest = 9121 - 6379, 65000
	var taken []string
	for _, other := range p.deployment.neighbours(n) {
		taken = append(append(taken, other.port, other.peerPort), p.values(other, httpPortLine)...)
	}
	port, _ := strconv.Atoi(n.port)
	if port += distance; port > highest {
		port -= 2 * distance
	}
	for slices.Contains(taken, strconv.Itoa(port)) {
		port++
	}
	return port
}

// copyNamedFiles gives a new node the files that the additional settings refer to, if another node's folder has them.
func (p *planner) copyNamedFiles(n node) {
	for _, line := range p.deployment.lines {
		if line.Name != "aclfile" && !strings.HasSuffix(line.Name, "-file") {
			continue
		}
		in := func(n node) string { return path.Join(n.folder(), line.Value) }
		i := slices.IndexFunc(p.deployment.nodes, func(o node) bool { return fs.ValidPath(line.Value) && p.has(in(o)) })
		if i < 0 {
			p.warn(fmt.Sprintf("every new node needs the %s %s: copy it to each node's machine", line.Name, line.Value))
		} else if !p.has(in(n)) {
			content, err := p.read(in(p.deployment.nodes[i]))
			p.fail(err)
			p.write(in(n), content)
		}
	}
}

// notInherited lists the settings that new nodes do not inherit from an existing server, in addition to the reserved
// ones.
var notInherited = strings.Fields(`bind port dir http-port http-bind availability-zone logfile pidfile unixsocket
	requirepass replicated cluster join`)

// inherit takes the additional settings from the duva.conf of a server that is becoming a cluster. If the new nodes did
// not have its users and limits, clients would be subject to different rules after a failover.
func (p *planner) inherit(server node) error {
	cfg, err := config.Load([]string{"--init", ".", "--include", settingsFile}, nil, func(name string) ([]byte, error) {
		text, err := p.read(path.Join(server.folder(), name))
		return folderLine.ReplaceAll(text, nil), err
	})
	if err != nil {
		return fmt.Errorf("the new nodes need the users and settings of %s: copy that server's current %s, and the "+
			"files it refers to, into the folder %s:\n%w", server.address(), settingsFile, server.folder(), err)
	}
	if original, err := p.read(passwordFile); err == nil && cfg.RequirePass != string(config.SecretIn(original)) {
		return fmt.Errorf("the password in %s differs from the one in the file %s: make them the same",
			server.folder(), passwordFile)
	}
	d := &p.deployment
	if !slices.ContainsFunc(d.bind, everywhere) {
		d.bind = nil
	}
	d.lines = slices.DeleteFunc(slices.Clone(d.lines), func(line config.Pair) bool {
		return !slices.Contains(notInherited, line.Name) || line.Name == "bind" && d.bind == nil
	})
	for _, line := range cfg.Init.Lines {
		if !slices.Contains(notInherited, line.Name) && !slices.Contains(reserved, line.Name) {
			d.lines = append(d.lines, line)
		}
	}
	return nil
}
