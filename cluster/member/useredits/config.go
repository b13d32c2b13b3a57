package useredits

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"

	"duva/cluster/acl"
)

// Source says where a configuration defines users.
type Source int

// The sources. Records store their numbers.
const (
	NoSource Source = iota // at most requirepass is set
	Lines
	File
)

// Config is the part of a node's configuration that defines users.
type Config struct {
	Source   Source
	Users    *acl.Users // all users that the node would have on its own
	Password string     // requirepass
}

// Empty reports whether the configuration says nothing about users.
func (c Config) Empty() bool { return c.Source == NoSource && c.Password == "" }

// digest is a fingerprint of a name, a password, some permissions or an edition.
type digest string

// digest returns the fingerprint of some words.
func (f Facts) digest(words ...string) digest {
	sum := sha256.Sum256(append(f.Cluster[:], strings.Join(words, " ")...))
	return digest(base64.RawURLEncoding.EncodeToString(sum[:8]))
}

// definition is the fingerprint of a user, as words: a state, the permissions, and the sorted passwords. It is empty if
// the user does not exist.
type definition string

// The states in a definition.
const (
	on    = "on"
	off   = "off"
	plain = "plain" // the default user as requirepass alone defines it, which is on
)

func define(state string, permissions digest, passwords []digest) definition {
	var text strings.Builder
	text.WriteString(state + " " + string(permissions))
	for _, p := range slices.Sorted(slices.Values(passwords)) {
		text.WriteString(" " + string(p))
	}
	return definition(text.String())
}

// parts is a parsed definition.
type parts struct {
	state       string
	permissions digest
	passwords   []digest
}

func (d definition) parts() (p parts) {
	words := strings.Fields(string(d))
	if len(words) < 2 {
		return p
	}
	p.state, p.permissions = words[0], digest(words[1])
	for _, word := range words[2:] {
		p.passwords = append(p.passwords, digest(word))
	}
	return p
}

// switched returns on or off, or "" if the user does not exist.
func (p parts) switched() string {
	if p.state == plain {
		return on
	}
	return p.state
}

// credentials returns the rules that let a user log in: nopass, or a rule for each password's hash.
func credentials(u *acl.User) (rules []string) {
	if u == nil {
		return nil
	}
	if u.NeedsNoPassword() {
		return []string{"nopass"}
	}
	for _, sum := range u.Passwords() {
		rules = append(rules, "#"+sum)
	}
	return rules
}

// Withdraws reports whether a user loses a way to log in. Either version may be nil.
func Withdraws(before, after *acl.User) bool {
	if before == nil || before == after {
		return false
	}
	return after == nil || len(without(credentials(before), credentials(after))) > 0 ||
		before.Flags()[0] == on && after.Flags()[0] == off
}

// describe returns the definition of a user, who may be nil.
func (f Facts) describe(u *acl.User) definition {
	if u == nil {
		return ""
	}
	var passwords []digest
	for _, rule := range credentials(u) {
		passwords = append(passwords, f.digest(u.Name(), rule))
	}
	return define(u.Flags()[0], f.digest(u.Permissions()), passwords)
}

// edition is the fingerprint of a Config.
type edition struct {
	Source Source
	Users  map[digest]definition // by name; lacks the default user if the configuration leaves it as it is
}

func (f Facts) edition(c Config) edition {
	e := edition{Source: c.Source, Users: map[digest]definition{}}
	for _, u := range c.Users.All() {
		e.Users[f.digest(u.Name())] = f.describe(u)
	}
	key, u := f.digest(acl.Default), c.Users.Default()
	bare, err := acl.RequirePassword(c.Users.Fresh(), c.Password)
	switch {
	case u.Rules() == c.Users.Fresh().Default().Rules(): // rule 6
		delete(e.Users, key)
	case err == nil && u.Rules() == bare.Default().Rules():
		p := e.Users[key].parts()
		e.Users[key] = define(plain, p.permissions, p.passwords)
	}
	return e
}

// hasUsers reports whether an edition defines more than requirepass does.
func (e edition) hasUsers() bool {
	return slices.ContainsFunc(keys(e.Users), func(key digest) bool { return e.Users[key].parts().state != plain })
}

// without returns the elements of a list that are not in others.
func without[T comparable](list, others []T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(v T) bool { return slices.Contains(others, v) })
}

// overlap reports whether two lists have a digest in common.
func overlap(list, others []digest) bool {
	return slices.ContainsFunc(list, func(d digest) bool { return slices.Contains(others, d) })
}
