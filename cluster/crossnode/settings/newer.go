package settings

import (
	"strconv"
	"strings"

	"duva/cluster/topology"
	"duva/config"
)

// A node running an older release rejects all shared settings if any of them has a value that it doesn't know. The
// record for such a setting therefore holds the closest older value, and a second record, which older nodes ignore,
// holds the real one:
//
//	maxmemory-policy         3 allkeys-lru
//	newer maxmemory-policy   3 allkeys-lhd
//
// The second record is valid only while both have the same count, because an older node updates only the first.

const newerPrefix = "newer "

// olderValue returns the substitute for value on older nodes, or value itself if all releases support it.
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
	changes := []topology.TextChange{{Name: name, Body: head + older}}
	if older != value {
		text := topology.Text{Name: newerPrefix + name, Body: head + value}
		changes = append(changes, topology.TextChange{Text: text})
	}
	return changes
}

// lookup returns how many times a setting has been stored, and its last value.
func (n *Node) lookup(name string) (count int, value string) {
	number, value, _ := strings.Cut(n.stored[name], " ")
	if newer, ok := strings.CutPrefix(n.stored[newerPrefix+name], number+" "); ok {
		value = newer
	}
	count, _ = strconv.Atoi(number) // 0 if there is no record
	return count, value
}
