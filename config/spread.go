package config

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxSpreadBytes limits spread-keys, because every key is compared with the list, and the topology stores it.
const maxSpreadBytes = 1024

// SpreadList returns spread-keys in a canonical form, which is the same for all lists that match the same keys: the
// patterns are sorted and comma-separated, and none is covered by another.
func (c *Config) SpreadList() string {
	var prefixes, kept []string
	for _, pattern := range c.spreadPatterns() {
		prefixes = append(prefixes, strings.TrimSuffix(pattern, "*"))
	}
	slices.Sort(prefixes)
	for _, prefix := range prefixes {
		if len(kept) == 0 || !strings.HasPrefix(prefix, kept[len(kept)-1]) {
			kept = append(kept, prefix)
		}
	}
	if len(kept) == 0 {
		return ""
	}
	return strings.Join(kept, "*,") + "*"
}

// LastSpreadList returns the last of several spread-keys lines in the form of SpreadList, or "" if the other lines add
// nothing. Release 0.8.0 ignored the other lines, so an existing cluster may have permanently stored this list.
func (c *Config) LastSpreadList() string { return c.lastSpread }

// addUpSpread merges all spread-keys values from one source into the last one, which has already been applied. An empty
// value cancels those before it. An invalid earlier value is skipped with a warning, because release 0.8.0 accepted
// such a configuration.
func (l *loader) addUpSpread(lists []string) {
	if len(lists) == 0 {
		return
	}
	c := l.config
	last := c.SpreadList()
	c.lastSpread = ""
	if last == "" || c.spreadProblem() != "" {
		return
	}
	for _, list := range slices.Backward(lists[:len(lists)-1]) {
		if list == "" {
			return
		}
		sum := Config{SpreadKeys: list + "," + c.SpreadKeys}
		if problem := sum.spreadProblem(); problem != "" {
			l.warn("ignoring spread-keys %q: %s", list, problem)
			continue
		}
		if sum.SpreadList() != c.SpreadList() {
			c.SpreadKeys, c.lastSpread = sum.SpreadKeys, last
		}
	}
}

// WithSpread returns a copy of c with a cluster's spread-keys list, or an error if other settings conflict with that
// list.
func (c *Config) WithSpread(list string) (*Config, error) {
	next := *c
	next.SpreadKeys = list
	next.forwardForSpread()
	if faults := next.spreadFaults(); len(faults) > 0 {
		return nil, fmt.Errorf("the cluster has spread-keys %q, and %s is %s; %s",
			list, faults[0].Setting, faults[0].Value, faults[0].Problem)
	}
	return &next, nil
}

func (c *Config) spreadPatterns() []string {
	return strings.FieldsFunc(c.SpreadKeys, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

// hasHome reports whether spread-keys is set but does not match all keys. The unmatched keys stay together in one
// shard, the home shard, so their slots differ from those that cluster clients would compute.
func (c *Config) hasHome() bool {
	list := c.SpreadList()
	return list != "" && list != "*"
}

// forwardForSpread changes the default of redirect to forward if spread-keys is set, since that setting is meant for
// clients that are not cluster-aware.
func (c *Config) forwardForSpread() {
	if c.SpreadList() != "" && !c.givenRedirect {
		c.Redirect = RedirectForward
	}
}

// spreadFaults validates spread-keys, and checks for conflicts with other settings.
func (c *Config) spreadFaults() (all []Fault) {
	if problem := c.spreadProblem(); problem != "" {
		return []Fault{{Setting: "spread-keys", Value: c.SpreadKeys, Problem: problem}}
	}
	if c.hasHome() && c.Redirect == RedirectMoved {
		all = append(all, Fault{Setting: "redirect", Value: string(c.Redirect), Problem: "with spread-keys, cluster " +
			"clients would compute the wrong slot for unlisted keys; set redirect to forward"})
	}
	return all
}

func (c *Config) spreadProblem() string {
	if len(c.SpreadKeys) > maxSpreadBytes {
		return fmt.Sprintf("the list must be at most %d bytes long", maxSpreadBytes)
	}
	for _, pattern := range c.spreadPatterns() {
		prefix, starred := strings.CutSuffix(pattern, "*")
		switch {
		case !utf8.ValidString(prefix), strings.ContainsFunc(prefix, unicode.IsControl):
			return "the list must be printable UTF-8 text"
		case strings.ContainsAny(prefix, "{}"):
			return "remove the braces; if a key has a hash tag, the prefix is compared with that, so cache* matches {cache}:1"
		case !starred, strings.ContainsAny(prefix, `*?[\`):
			return "expected prefixes that end in * and have no other wildcard, such as cache:*,page:*"
		}
	}
	return ""
}
