package acl

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// File returns the lines of all users, for Load.
func (us *Users) File() string {
	var b strings.Builder
	for _, u := range us.list {
		b.WriteString(u.String())
		b.WriteByte('\n')
	}
	return b.String()
}

// rulesUnchanged ends the error of Load, as in Redis.
const rulesUnchanged = "WARNING: ACL errors detected, no change to the previously active ACL rules was performed"

// Load returns the users of a file, which has one line for each user: "user NAME RULES". Lines that begin with # are comments. If the file does not name
// "default", this user may do everything. Clients of a user who is also in the file stay connected. The error has all faults
// in the words of Redis, and no passwords.
func (us *Users) Load(file, text string) (*Users, error) {
	next := &Users{catalog: us.catalog, openChannels: us.openChannels, renewal: us.renewal}
	var faults strings.Builder
	seen := map[string]bool{}
	n := 0
	for line := range strings.Lines(text) {
		n++
		words := Words(line)
		if len(words) == 0 || words[0][0] == '#' {
			continue
		}
		if len(words) < 2 || words[0] != "user" {
			fmt.Fprintf(&faults, "%s:%d should start with user keyword followed by the username. ", file, n)
			continue
		}
		name, rules := words[1], words[2:]
		if seen[name] {
			fmt.Fprintf(&faults, "WARNING: Duplicate user '%s' found on line %d. ", name, n)
			continue
		}
		seen[name] = true
		u, err := next.change(us.renewed(name), false, rules...)
		if err != nil {
			for _, fault := range next.faults(name, rules) {
				fmt.Fprintf(&faults, "%s:%d: %s. ", file, n, fault)
			}
			continue
		}
		next.list = append(next.list, u)
	}
	if faults.Len() > 0 {
		return nil, errors.New(faults.String() + rulesUnchanged)
	}
	slices.SortFunc(next.list, func(a, b *User) int { return cmp.Compare(a.name, b.name) })
	if i, found := next.find(Default); !found {
		next.list = slices.Insert(next.list, i, next.first())
	}
	if len(next.list) > MaxUsers {
		return nil, errManyUsers
	}
	return next, nil
}

// faults returns the reasons why a new user cannot have these rules: all unknown names, and the first other reason. It
// shows no rule that may have a password.
func (us *Users) faults(name string, rules []string) (all []string) {
	u, other := us.newUser(name), false
	if at := slices.IndexFunc(rules, isComment); at >= 0 { // its words are not rules
		return append(us.faults(name, rules[:at]), trailingComment)
	}
	joined, err := joinSelectors(rules)
	if err != nil {
		return []string{"Unmatched parenthesis in selector definition"}
	}
	for _, rule := range joined {
		next, err := us.change(u, false, rule)
		var wrong *RuleError
		switch {
		case err == nil:
			u = next
		case errors.As(err, &wrong) && wrong.Reason == unknownName:
			all = append(all, fmt.Sprintf("Error in applying operation '%s': %s", rule, unknownName))
		case !other:
			other = true
			if wrong != nil {
				err = errors.New(wrong.Public(rules))
			}
			all = append(all, err.Error())
		}
	}
	return all
}
