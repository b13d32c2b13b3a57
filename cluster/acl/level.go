package acl

import (
	"fmt"
	"slices"
	"strings"

	"duva/cache"
)

// CheckLevel returns an error if next has a new rule that names a command or a category from above the cluster's
// feature level. A node that runs an older release would reject that rule in its ACL file.
func (us *Users) CheckLevel(next *Users, level int) error {
	for _, u := range next.All() {
		before := us.Get(u.Name())
		if before == u {
			continue
		}
		var old []string
		if before != nil {
			old = before.commandRules()
		}
		for _, rule := range u.commandRules() {
			if needed := us.catalog.levelOf(rule[1:]); needed > level && !slices.Contains(old, rule) {
				return fmt.Errorf("the rule %s needs level %d, the cluster has %d", rule, needed, level)
			}
		}
	}
	return nil
}

// commandRules returns the rules for commands and categories in all of the user's selectors.
func (u *User) commandRules() (all []string) {
	for i := range u.selectors {
		all = append(all, u.selectors[i].rules...)
	}
	return all
}

// levelOf returns the feature level from which rules may name a command or a category.
func (c *Catalog) levelOf(name string) int {
	command, _, _ := strings.Cut(name, "|")
	if category, isCategory := strings.CutPrefix(name, "@"); isCategory {
		return cache.CategoryLevel(category)
	} else if cmd := c.Table.Lookup([]byte(command)); cmd != nil && !c.names[command] {
		return cmd.Level
	}
	return 0
}
