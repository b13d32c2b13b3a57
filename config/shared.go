package config

import (
	"fmt"
	"hash/fnv"
	"path"
	"regexp"
	"slices"
	"strings"
)

// agreement says whether all nodes of a cluster need the same value for a setting.
type agreement string

const (
	// perNode settings describe one machine, or how a node treats its own clients.
	perNode agreement = "no"

	// compared settings would change the cluster's behavior after a failover if they differed, so a difference is
	// reported as a finding.
	compared agreement = "yes"

	// shared settings are also compared, and CONFIG SET changes them on all nodes of a replicated cluster.
	shared agreement = "yes, shared"

	// enforced settings need no comparison, because the cluster stores its own value, or rejects or reports a node that
	// does not match.
	enforced agreement = "enforced"
)

func (s *Setting) shared() bool { return s.nodes == shared }

// Shared returns the values, by canonical name, of the named settings that CONFIG SET changes on all nodes of a
// replicated cluster. With no names, it returns all such settings.
func (c *Config) Shared(names ...string) map[string]string {
	named := map[*Setting]bool{}
	for _, name := range names {
		named[lookup(name)] = true
	}
	return c.valuesOf(func(s *Setting) bool { return s.shared() && (len(names) == 0 || named[s]) })
}

// Compared returns the values that should be the same on all nodes of a cluster. They contain no secrets.
func (c *Config) Compared() map[string]string {
	return c.valuesOf(func(s *Setting) bool { return s.shared() || s.nodes == compared })
}

// valuesOf returns the values of the wanted settings, in a form that can be compared with other nodes' values.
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
			text += "n" // the normal format omits this flag
		case s.Kind == Lines && text != "": // origins may be long, so use a checksum
			sum := fnv.New32a()
			for j := range c.Origins {
				fmt.Fprintln(sum, canonicalOrigin(&c.Origins[j]))
			}
			text = fmt.Sprintf("a list with the checksum %08x", sum.Sum32())
		case s.Name == "backup-to" && schemePattern.MatchString(text):
			text = strings.TrimRight(text, "/")
		case s.Name == "backup-to" && text != "":
			text = path.Clean(text)
		}
		values[s.Name] = text
	}
	return values
}

// canonicalOrigin returns a canonical string for an origin, without secrets. Nodes running different releases compare
// it, so a new option may change it only when that option is set.
func canonicalOrigin(o *Origin) string {
	texts := []string{o.Pattern, comparedURL(o.URL), comparedURL(o.FollowURL), o.Table, o.Get, o.As, o.Set, o.Del,
		o.Expires}
	var headers, depends []string
	for _, header := range o.Headers {
		name, _, _ := strings.Cut(header, ":")
		headers = append(headers, strings.ToLower(name))
	}
	for _, d := range o.Depends {
		depends = append(depends, fmt.Sprint(d.Table, d.Columns, d.Query))
	}
	slices.Sort(headers)
	slices.Sort(depends)
	return fmt.Sprintf("%q %t %d", [][]string{texts, o.Columns, headers, depends},
		[]bool{o.Through, o.Behind, o.Follow, o.FollowLog},
		[]int64{int64(o.Rows), o.Backlog, int64(o.Lag), int64(o.Verify), int64(o.TTL), int64(o.Absent), int64(o.Stale),
			int64(o.Timeout), int64(o.Connections)})
}

// privateParameter matches the names of URL parameters whose values may be secret or specific to one node.
var privateParameter = regexp.MustCompile(`(?i)key|token|secret|pass|pw|auth|sig|cred|code|session|jwt|app_?id|` +
	`^ssl|application_name`)

// comparedURL normalizes a URL for comparison. It removes the password and the values of parameters that match
// privateParameter, and sorts the parameters.
func comparedURL(address string) string {
	place, query, _ := strings.Cut(address, "?")
	parameters := strings.Split(query, "&")
	for i, p := range parameters {
		if name, _, named := strings.Cut(p, "="); !named || privateParameter.MatchString(name) ||
			strings.Contains(p, "@") {
			parameters[i] = withoutSecrets("://?" + p)
		}
	}
	slices.Sort(parameters)
	return withoutSecrets(place) + "?" + strings.Join(parameters, "&")
}
