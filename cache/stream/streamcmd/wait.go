package streamcmd

import (
	"slices"

	"duva/cache/module"
	"duva/cache/stream"
	"duva/resp"
)

// This file decides when blocked XREAD and XREADGROUP calls can continue. It doesn't update any counters.

// noEntries replies that no stream has new entries. If the client blocks, each $ is replaced by the stream's current
// last id, so that the client waits for later entries.
func (c *Call) noEntries(o *reading) {
	c.Reply.NullArray()
	if !o.blocks {
		return
	}
	args := c.Args
	if slices.ContainsFunc(o.ids, func(id []byte) bool { return string(id) == "$" }) {
		args = slices.Clone(args)
		for key, id := range o.ids {
			if string(id) == "$" {
				st, _, _ := c.peek(key)
				args[len(args)-c.Keys+key] = appendIDText(nil, st.Last)
			}
		}
	}
	c.Wait(args)
}

// Ready reports whether a blocked call can be served because of the given key. If errText is not empty, it is the error
// to send to the client.
func (c *Call) Ready(key int) (ready bool, errText string) {
	if !c.wakes(key) {
		return false, ""
	}
	for k := range c.Keys {
		if c.Peek(k) == nil {
			return true, module.ErrWrongType
		}
		if !c.grouped() {
			continue
		}
		if _, _, found := c.peekGroup(k); !found {
			return true, noGroupText(noGroupToRead, c.Key(k), Group(c.Args))
		}
	}
	return true, ""
}

// wakes reports whether a key unblocks the call, because it has entries for the call or the call's group is gone.
func (c *Call) wakes(key int) bool {
	if !c.grouped() {
		st, exists, _ := c.peek(key)
		after, ok := parseID(c.idOf(key), 0, true)
		if !ok { // the id is +, so any entry will do
			after = stream.ID{}
		}
		return exists && after.Less(st.LastEntry())
	}
	st, g, found := c.peekGroup(key)
	if !found {
		return true
	}
	if idle, claims := Claims(c.Args); claims {
		if at, ok := claimableAt(&st, g, idle); ok && at <= c.Now {
			return true
		}
	}
	return g.Last.Less(st.LastEntry())
}

// ClaimableAt returns the time at which the call can claim an entry from the given key. ok is false if that will not
// happen just by waiting.
func (c *Call) ClaimableAt(key int) (at int64, ok bool) {
	if idle, claims := Claims(c.Args); claims {
		if st, g, found := c.peekGroup(key); found {
			return claimableAt(&st, g, idle)
		}
	}
	return 0, false
}

// Idle reports whether XREADGROUP would find no entry and change nothing.
func (c *Call) Idle() bool {
	_, claims := Claims(c.Args)
	for key := range c.Keys {
		st, g, ok := c.peekGroup(key)
		if !ok || string(c.idOf(key)) != ">" || claims && !g.Ordered() ||
			!seenRecently(&st, g, c.Args[OptionAt(c.Args, "group")+1], c.Now) || c.wakes(key) {
			return false
		}
	}
	return true
}

// grouped reports whether the call is XREADGROUP.
func (c *Call) grouped() bool { return OptionAt(c.Args, "group") > 0 }

// idOf returns the id after which the call reads the given key.
func (c *Call) idOf(key int) []byte { return c.Args[len(c.Args)-c.Keys+key] }

// peekGroup returns XREADGROUP's group in the stream at the given key.
func (c *Call) peekGroup(key int) (st stream.Stream, g stream.Group, ok bool) {
	if st, ok, _ = c.peek(key); ok {
		g, ok = st.Group(Group(c.Args))
	}
	return st, g, ok
}

// Group returns the group name from XREADGROUP's arguments.
func Group(args [][]byte) []byte { return args[OptionAt(args, "group")] }

// Claims reports whether the arguments include the CLAIM option, and returns its minimum idle time in milliseconds.
func Claims(args [][]byte) (idle int64, ok bool) {
	if at := OptionAt(args, "claim"); at > 0 {
		idle, ok = resp.ParseInt(args[at])
	}
	return idle, ok && idle >= 0
}

// OptionAt returns the index of the argument after an XREAD or XREADGROUP option, or 0. If the option is repeated, the
// last one counts.
func OptionAt(args [][]byte, name string) (at int) {
	for i := 1; i < len(args)-1 && !module.Is(args[i], "streams"); i++ {
		if module.Is(args[i], name) {
			at = i + 1
		}
		switch {
		case module.Is(args[i], "group"):
			i += 2
		case !module.Is(args[i], "noack"):
			i++
		}
	}
	return at
}
