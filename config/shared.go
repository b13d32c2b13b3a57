package config

import (
	"fmt"
	"hash/fnv"
)

// agreement says whether the nodes of a cluster need the same value of a setting.
type agreement string

const (
	// perNode settings describe one machine, or how a node treats its own clients.
	perNode agreement = "no"

	// compared settings would make the cluster behave differently after a failover. A difference is a finding.
	compared agreement = "yes"

	// shared settings are compared, too. They govern keys, so CONFIG SET changes them on all replicated nodes.
	shared agreement = "yes, shared"

	// enforced settings need no comparison: the cluster stores its own value, or refuses or reports a node without it.
	enforced agreement = "enforced"
)

func (s *Setting) shared() bool { return s.nodes == shared }

// Shared returns the values of those named settings that CONFIG SET changes on all nodes of a replicated cluster, by
// their main names. Without names it returns all such settings.
func (c *Config) Shared(names ...string) map[string]string {
	named := map[*Setting]bool{}
	for _, name := range names {
		named[lookup(name)] = true
	}
	return c.valuesOf(func(s *Setting) bool { return s.shared() && (len(names) == 0 || named[s]) })
}

// Compared returns the values in which the nodes of a cluster should not differ. They have no secrets.
func (c *Config) Compared() map[string]string {
	return c.valuesOf(func(s *Setting) bool { return s.shared() || s.nodes == compared })
}

// valuesOf returns the values of some settings for other nodes.
func (c *Config) valuesOf(wanted func(*Setting) bool) map[string]string {
	values := map[string]string{}
	for i := range Settings {
		s := &Settings[i]
		if !wanted(s) {
			continue
		}
		text := s.text(c)
		switch {
		case s.Kind == Letters && c.Events&(allEvents|EventNew) == allEvents|EventNew:
			text += "n" // the usual text omits it
		case s.Kind == Lines && text != "": // they may be long
			sum := fnv.New32a()
			sum.Write([]byte(text))
			text = fmt.Sprintf("a list with the checksum %08x", sum.Sum32())
		}
		values[s.Name] = text
	}
	return values
}
