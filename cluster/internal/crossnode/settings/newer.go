package settings

import (
	"strconv"
	"strings"

	"duva/cluster/topology"
	"duva/config"
)

// A node of an older release refuses all shared settings if one has a value that it does not know. So the text of such
// a setting has the nearest older value, and a second text, which older nodes ignore, has the real one:
//
//	maxmemory-policy         3 allkeys-lru
//	newer maxmemory-policy   3 allkeys-lhd
//
// The second text holds only while both have the same count, because an older node changes only the first.

const newerPrefix = "newer "

// olderValue returns the value that stands in for another one at older nodes. It is the same one if all know it.
func olderValue(name, value string) string {
	switch policy := config.Policy(value); {
	case name != "maxmemory-policy":
	case policy == config.AllKeysLHD:
		return string(config.AllKeysLRU)
	case policy == config.VolatileLHD:
		return string(config.VolatileLRU)
	}
	return value
}

// textsFor returns the changes that store a value with its count.
func textsFor(name string, count int, value string) []topology.TextChange {
	head, older := strconv.Itoa(count)+" ", olderValue(name, value)
	changes := []topology.TextChange{{Text: topology.Text{Name: name, Body: head + older}}}
	if older != value {
		text := topology.Text{Name: newerPrefix + name, Body: head + value}
		changes = append(changes, topology.TextChange{Text: text})
	}
	return changes
}

// lookup returns how often a setting has been stored, and its last value.
func (n *Node) lookup(name string) (count int, value string) {
	number, value, _ := strings.Cut(n.stored[name], " ")
	if newer, ok := strings.CutPrefix(n.stored[newerPrefix+name], number+" "); ok {
		value = newer
	}
	count, _ = strconv.Atoi(number) // without a text it is 0
	return count, value
}
