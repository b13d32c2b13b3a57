package tracking

import (
	"slices"
	"sort"
	"strings"
)

// Mode says about which keys a client gets invalidations.
type Mode struct {
	Broadcast bool     // all keys below Prefixes, instead of the keys that the client has read
	Prefixes  []string // for Broadcast, in ascending order; none: all keys
	NoLoop    bool     // except keys that the client changes itself
}

// Clients has all clients that get invalidations, and their modes. All tables of a node share it. It may
// change only while no table is in use.
type Clients struct {
	modes    map[int64]Mode
	prefixes []prefix // in ascending order
}

// prefix is a prefix with the clients that get an invalidation for each changed key that begins with it.
type prefix struct {
	text  string
	ids   []int64 // in ascending order
	outer int     // index of the longest other prefix that this one begins with, or -1
}

// Len returns the number of clients.
func (c *Clients) Len() int { return len(c.modes) }

// Prefixes returns the number of different prefixes.
func (c *Clients) Prefixes() int { return len(c.prefixes) }

// Join adds a client or changes its mode. The time it takes is proportional to the number of all prefixes.
func (c *Clients) Join(id int64, m Mode) {
	c.Leave(id)
	if c.modes == nil {
		c.modes = map[int64]Mode{}
	}
	c.modes[id] = m
	switch {
	case !m.Broadcast:
	case len(m.Prefixes) == 0:
		c.addPrefixes(id, []string{""})
	default:
		c.addPrefixes(id, m.Prefixes)
	}
}

// Leave removes a client.
func (c *Clients) Leave(id int64) {
	broadcast := c.modes[id].Broadcast
	if delete(c.modes, id); !broadcast {
		return
	}
	for i := range c.prefixes {
		p := &c.prefixes[i]
		if at, found := slices.BinarySearch(p.ids, id); found {
			p.ids = slices.Delete(p.ids, at, at+1)
		}
	}
	c.prefixes = slices.DeleteFunc(c.prefixes, func(p prefix) bool { return len(p.ids) == 0 })
	if len(c.prefixes) == 0 {
		c.prefixes = nil
	}
	c.nest()
}

// addPrefixes merges the prefixes of a client with the others. Both are in ascending order.
func (c *Clients) addPrefixes(id int64, texts []string) {
	all := make([]prefix, 0, len(c.prefixes)+len(texts))
	rest := c.prefixes
	for _, text := range texts {
		n := 0
		for n < len(rest) && rest[n].text < text {
			n++
		}
		all, rest = append(all, rest[:n]...), rest[n:]
		if len(rest) > 0 && rest[0].text == text {
			all, rest = append(all, rest[0]), rest[1:]
		} else {
			all = append(all, prefix{text: text})
		}
		last := &all[len(all)-1]
		last.ids, _ = insert(last.ids, id)
	}
	c.prefixes = append(all, rest...)
	c.nest()
}

// nest finds the outer prefix of each prefix. In ascending order all prefixes that begin with another one follow it
// without a gap.
func (c *Clients) nest() {
	for i := range c.prefixes {
		p := &c.prefixes[i]
		p.outer = i - 1
		for p.outer >= 0 && !strings.HasPrefix(p.text, c.prefixes[p.outer].text) {
			p.outer = c.prefixes[p.outer].outer
		}
	}
}

// below calls visit for each client that has a prefix of the key.
func (c *Clients) below(key []byte, visit func(id int64)) {
	// The last prefix that is not greater than the key begins with all prefixes of the key.
	i := sort.Search(len(c.prefixes), func(i int) bool { return c.prefixes[i].text > string(key) }) - 1
	for ; i >= 0; i = c.prefixes[i].outer {
		if p := &c.prefixes[i]; len(key) >= len(p.text) && string(key[:len(p.text)]) == p.text {
			for _, id := range p.ids {
				visit(id)
			}
		}
	}
}
