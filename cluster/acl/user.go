package acl

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"slices"
	"strings"
)

// User is one user. It never changes: a change makes a new User.
type User struct {
	name      string
	enabled   bool
	noPass    bool
	passwords []digest
	selectors []selector // the first one has the rules outside parentheses
	free      bool       // a selector allows everything
	life      *life

	permissions string // see Permissions

	catalog *Catalog
}

// life is the same for all states of a user, from the creation until the user is deleted. It is nil for the user "default", who is never
// deleted.
type life struct{ _ byte }

// digest is the SHA-256 of a password. All digests have the same length, so the time that a comparison takes does not
// reveal anything about the password.
type digest [sha256.Size]byte

func hash(password []byte) digest { return sha256.Sum256(password) }

// newUser returns a user who cannot log in and may do nothing, except perhaps use channels.
func (us *Users) newUser(name string) *User {
	u := &User{name: name, catalog: us.catalog, selectors: []selector{us.catalog.newSelector(us.openChannels)}}
	if name != Default {
		u.life = new(life)
	}
	return u
}

// renewed returns a new user in the place of the one with this name, if there is one. Clients of that user stay connected.
func (us *Users) renewed(name string) *User {
	u := us.newUser(name)
	if old := us.Get(name); old != nil {
		u.life = old.life
	}
	return u
}

// change returns a copy of the user after some rules, or the first fault. With lenient set, it accepts names of commands
// and categories that it does not know.
func (us *Users) change(old *User, lenient bool, rules ...string) (*User, error) {
	size := 0
	for _, rule := range rules {
		size += len(rule)
	}
	if size > MaxRuleBytes { // the time for n rules grows with the square of n
		return nil, errLongRules
	}
	rules, err := joinSelectors(rules)
	if err != nil {
		return nil, err
	}
	u := *old
	u.passwords, u.selectors = slices.Clone(u.passwords), slices.Clone(u.selectors)
	u.selectors[0] = u.selectors[0].clone() // the others do not change
	for _, rule := range rules {
		if fault := us.apply(&u, rule, lenient); fault != "" {
			return nil, &RuleError{rule, fault}
		}
	}
	u.free = slices.ContainsFunc(u.selectors, func(s selector) bool {
		return s.allKeys && s.allChannels && !s.someDatabases && us.catalog.isFull(s.allowed)
	})
	u.permissions = u.selectorRules()
	longest := u
	if u.name == Default && len(u.passwords) == 0 { // RequirePassword must not fail for lack of room
		longest.noPass, longest.passwords = false, make([]digest, 1)
	}
	if len(longest.Rules()) > MaxRuleBytes {
		return nil, errLongRules
	}
	return &u, nil
}

// apply changes a user by one rule, and returns the reason if the rule is wrong.
func (us *Users) apply(u *User, rule string, lenient bool) (fault string) {
	switch word := strings.ToLower(rule); {
	case word == "", word == "sanitize-payload", word == "skip-sanitize-payload": // RESTORE checks every payload here
	case word == "on", word == "off":
		u.enabled = word == "on"
	case word == "nopass", word == "resetpass":
		u.noPass, u.passwords = word == "nopass", nil
	case word == "clearselectors":
		u.selectors = u.selectors[:1]
	case word == "reset":
		life := u.life
		*u = *us.newUser(u.name)
		u.life = life
	case strings.ContainsRune("><#!", rune(word[0])):
		return u.changePassword(rule)
	case word[0] == '(' && word[len(word)-1] == ')':
		s := us.catalog.newSelector(us.openChannels)
		for _, part := range Words(rule[1 : len(rule)-1]) {
			if strings.HasSuffix(part, ")") { // in the text of Rules, it would end the selector
				return badSyntax
			}
			if fault = s.apply(us.catalog, part, lenient); fault != "" {
				return fault
			}
		}
		u.selectors = append(u.selectors, s)
	default:
		return u.selectors[0].apply(us.catalog, rule, lenient)
	}
	return ""
}

// changePassword applies a rule that adds or removes a password.
func (u *User) changePassword(rule string) (fault string) {
	var sum digest
	if rule[0] == '>' || rule[0] == '<' {
		sum = hash([]byte(rule[1:]))
	} else {
		bytes, err := hex.DecodeString(rule[1:])
		if err != nil || len(bytes) != len(sum) || strings.ToLower(rule) != rule {
			return badHash
		}
		sum = digest(bytes)
	}
	i := slices.Index(u.passwords, sum)
	switch {
	case rule[0] == '>' || rule[0] == '#':
		if u.noPass = false; i < 0 {
			u.passwords = append(u.passwords, sum)
		}
	case i < 0:
		return noPassword
	default:
		u.passwords = slices.Delete(u.passwords, i, i+1)
	}
	return ""
}

// accepts reports whether the user may log in with a password that has this hash.
func (u *User) accepts(sum digest) bool {
	right := 0
	for i := range u.passwords {
		right |= subtle.ConstantTimeCompare(u.passwords[i][:], sum[:])
	}
	return u.enabled && (u.noPass || right == 1)
}

// Name returns the name of the user.
func (u *User) Name() string { return u.name }

// Open reports whether clients are this user without a password: if it is the user "default", from the start on.
func (u *User) Open() bool { return u.enabled && u.noPass }

// NeedsNoPassword reports whether the user accepts every password.
func (u *User) NeedsNoPassword() bool { return u.noPass }

// Flags returns "on" or "off", and "nopass".
func (u *User) Flags() []string {
	flags := []string{"off"}
	if u.enabled {
		flags[0] = "on"
	}
	if u.noPass {
		flags = append(flags, "nopass")
	}
	return flags
}

// Passwords returns the SHA-256 of each password as hexadecimal digits.
func (u *User) Passwords() []string {
	list := make([]string, len(u.passwords))
	for i, sum := range u.passwords {
		list[i] = hex.EncodeToString(sum[:])
	}
	return list
}

// Selectors describes the rights: first those outside parentheses.
func (u *User) Selectors() []Selector {
	list := make([]Selector, len(u.selectors))
	for i := range u.selectors {
		s := &u.selectors[i]
		list[i] = Selector{s.commandRules(), s.keyRules(), s.channelRules()}
	}
	return list
}

// Selector describes a selector as ACL GETUSER does.
type Selector struct{ Commands, Keys, Channels string }

// Rules returns the rules that turn a new user into this one. They have no passwords, but their hashes.
func (u *User) Rules() string {
	list := u.Flags()
	for _, sum := range u.Passwords() {
		list = append(list, "#"+sum)
	}
	return strings.Join(append(list, u.selectorRules()), " ")
}

// selectorRules returns the rules about commands, keys and channels.
func (u *User) selectorRules() string { return u.joinRules("") }

// PermissionsWith is Permissions with further rules at the end of each selector. They begin with a blank.
func (u *User) PermissionsWith(more string) string {
	if len(u.selectors) == 1 {
		return u.Permissions() + more
	}
	return u.joinRules(more)
}

func (u *User) joinRules(more string) string {
	list := make([]string, len(u.selectors))
	for i := range u.selectors {
		if list[i] = u.selectors[i].String() + more; i > 0 {
			list[i] = "(" + list[i] + ")"
		}
	}
	return strings.Join(list, " ")
}

// Permissions returns the part of Rules that says what the user may do. It is never empty.
func (u *User) Permissions() string {
	if u.permissions == "" { // no rule has changed the new user
		return u.selectorRules()
	}
	return u.permissions
}

// Permitted returns a user without a name who may do what the output of Permissions allows. The result does not depend on the users or the
// settings of a server. As in Restore, unknown commands have no effect, and a user with rules that cannot be read may do nothing.
func (c *Catalog) Permitted(permissions string) *User {
	none := &Users{catalog: c}
	u, err := none.change(none.newUser(""), true, Words(permissions)...)
	if err != nil {
		return none.newUser("")
	}
	return u
}

// String returns the user's line in a file: "user NAME RULES". ACL LIST shows the same.
func (u *User) String() string { return "user " + u.name + " " + u.Rules() }
