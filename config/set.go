package config

import (
	"fmt"
	"strings"
)

// Pair is a name and its value as text.
type Pair struct{ Name, Value string }

// Get returns the settings that match any of the patterns, each once, in the order of the table (CONFIG
// GET). Settings that only Redis has come last, and a pattern finds only those that were given a value.
//
// As in Redis, a pattern with *, ? or [ is matched against names and aliases in lower case. Any other
// pattern is a name, and the reply repeats its spelling. match(pattern, text) does the matching; both
// arguments are in lower case.
func (c *Config) Get(match func(pattern, text string) bool, patterns ...string) []Pair {
	type ask struct {
		at   int // index in patterns
		text string
	}
	asked := map[string]ask{} // names without wildcards, by their lower case
	var globs []ask
	for i, p := range patterns {
		name := strings.ToLower(p)
		if strings.ContainsAny(p, "*?[") {
			globs = append(globs, ask{i, name})
		} else if _, again := asked[name]; !again {
			asked[name] = ask{i, p}
		}
	}
	var found []Pair
	add := func(s *Setting, text func(*Config) string, globs []ask) {
		for _, name := range s.Names() {
			as, ok := asked[name]
			for _, g := range globs {
				if ok && as.at < g.at {
					break
				}
				if match(g.text, name) {
					as, ok = ask{g.at, name}, true
					break
				}
			}
			if ok {
				found = append(found, Pair{as.text, text(c)})
			}
		}
	}
	for i := range Settings {
		if s := &Settings[i]; s.Kind != Users && s.Kind != renames { // as in Redis: ACL LIST shows them
			add(s, s.text, globs)
		}
	}
	for _, f := range foreign {
		switch _, given := c.foreignValues[f.Name]; {
		case f.Runtime && given:
			add(&f.Setting, f.text, globs)
		case f.Runtime:
			add(&f.Setting, f.text, nil)
		}
	}
	return found
}

// SetError is the reason for refusing a CONFIG SET. Error returns Redis's text without the leading "ERR ".
// A caller that cannot apply a new setting returns a SetError, too.
type SetError struct {
	Name   string // "": the error concerns no single setting
	Reason string // "": no setting has this name
}

func (e *SetError) Error() string {
	switch {
	case e.Name == "" && e.Reason != "":
		return e.Reason
	case e.Reason == "":
		name, _, _ := strings.Cut(e.Name, "\x00") // Redis ends the name at a zero byte
		return fmt.Sprintf("Unknown option or number of arguments for CONFIG SET - '%s'", name)
	}
	return fmt.Sprintf("CONFIG SET failed (possibly related to argument '%s') - %s", e.Name, e.Reason)
}

// Set returns a new Config with changed settings. pairs has names and values in turn. If any of them is
// refused, nothing changes, and the error is a *SetError. As in Redis, Set checks all names before the
// values.
func (c *Config) Set(pairs ...string) (*Config, error) {
	if len(pairs)%2 != 0 || len(pairs) == 0 {
		return nil, &SetError{Reason: "syntax error"}
	}
	seen := map[*Setting]bool{}
	for i := 0; i < len(pairs); i += 2 {
		s := lookup(pairs[i])
		if f := lookupForeign(pairs[i]); f != nil && f.Runtime {
			s = &f.Setting
		}
		switch {
		case s == nil || s.Kind == Users || s.Kind == renames:
			return nil, &SetError{Name: pairs[i]}
		case s.Refusal != "":
			return nil, &SetError{pairs[i], s.Refusal}
		case !s.Runtime && !(s.restates && strings.EqualFold(pairs[i+1], s.text(c))):
			return nil, &SetError{pairs[i], "can't set immutable config"}
		case seen[s]:
			return nil, &SetError{pairs[i], "duplicate parameter"}
		}
		seen[s] = true
	}
	next := *c
	next.settled = c.firstInForce()
	for i := 0; i < len(pairs); i += 2 {
		if f := lookupForeign(pairs[i]); f != nil {
			if err := f.put(&next, pairs[i+1]); err != nil {
				return nil, &SetError{strings.ToLower(pairs[i]), err.Error()}
			}
			continue
		}
		s := lookup(pairs[i])
		value, err := s.parse(pairs[i+1 : i+2])
		if err != nil {
			return nil, &SetError{strings.ToLower(pairs[i]), err.Error()}
		}
		s.put(&next, value)
	}
	next.ResolvePaths()
	if all := next.contradictions(); len(all) > 0 {
		return nil, &SetError{all[0].Setting, all[0].Problem}
	}
	return &next, nil
}

// LimitClients applies the limit of open files to a Config that Set has returned. It replaces a maxclients
// of 0 by the limit, and refuses a larger value, as Redis does. A limit of 0 means that the limit is
// unknown.
func (c *Config) LimitClients(limit int) error {
	switch {
	case limit == 0:
	case c.MaxClients == 0:
		c.MaxClients = limit
	case c.MaxClients > limit:
		return &SetError{"maxclients", fmt.Sprintf("The operating system is not able to handle the specified number of clients, try with %d", limit)}
	}
	return nil
}

// LimitMemory replaces a maxmemory that is a percentage by that part of the machine's or container's memory, in bytes. 0 means that
// this memory is unknown.
func (c *Config) LimitMemory(memory int64) error {
	if c.MaxMemory >= 0 {
		return nil
	}
	if memory == 0 {
		return &SetError{"maxmemory", "the memory of this machine is unknown, so this cannot be a percentage"}
	}
	c.MaxMemory = MemoryPart(c.MaxMemory).of(memory)
	return nil
}

// Public returns all settings for the eyes of others: without passwords, and without the texts of kinds that may contain one.
func (c *Config) Public() (all []Pair) {
	for i := range Settings {
		s := &Settings[i]
		value := s.text(c)
		switch s.Kind {
		case Text:
			value = withoutPassword(value)
		case Number, Octal, Memory, Part, Share, Seconds, Millis, YesNo, Choice, Level, Name, Hosts, Targets, Points, Output, Percent,
			Tongues, Ciphers, Letters, Path, Address, Label, Lines: // the text of Lines has no secrets
		default:
			if value != "" {
				value = "(hidden)"
			}
		}
		all = append(all, Pair{s.Name, value})
	}
	return all
}
