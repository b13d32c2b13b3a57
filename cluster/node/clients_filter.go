package node

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/session"
)

// clientFilter selects the clients of CLIENT LIST and CLIENT KILL. It has a condition for each name of a filter, so a repeated filter
// replaces the earlier one. A client must meet all conditions. The filters are those of Valkey:
//
//	ID id [id ...]   TYPE type   USER name   ADDR address   LADDR address   IP address   NAME name   LIB-NAME name   LIB-VER version
//	DB number        FLAGS letters           CAPA letters                   ... and each of them with NOT- before it
//	MAXAGE seconds   IDLE seconds            SKIPME yes|no
type clientFilter map[string]condition

// condition reports whether a filter selects a client. It reads only the public part.
type condition func(*Client) bool

func (f clientFilter) matches(c *Client) bool {
	for _, holds := range f {
		if !holds(c) {
			return false
		}
	}
	return true
}

// parse adds the filters in the arguments of a client. It returns an error reply or "".
func (f clientFilter) parse(asks *Client, args [][]byte) (fault string) {
	for len(args) >= 2 {
		name, values := strings.ToLower(string(args[0])), 1
		plain, negated := strings.CutPrefix(name, "not-")
		var holds condition
		switch plain {
		case "id":
			ids := leadingNumbers(args[1:])
			if len(ids) == 0 || slices.Min(ids) < 1 {
				return "ERR client-id should be greater than 0"
			}
			holds, values = func(c *Client) bool { return slices.Contains(ids, c.ID()) }, len(ids)
		case "maxage", "idle", "skipme":
			holds, fault = plainCondition(asks, name, args[1])
		default:
			holds, fault = conditionOfProperty(asks.node, plain, name, args[1])
		}
		if fault != "" {
			return fault
		}
		f[name], args = func(c *Client) bool { return holds(c) != negated }, args[1+values:]
	}
	if len(args) > 0 {
		return cache.ErrSyntax
	}
	return ""
}

// leadingNumbers returns the arguments before the first one that is no integer.
func leadingNumbers(args [][]byte) (numbers []int64) {
	for _, arg := range args {
		n, ok := cache.ParseInt(arg)
		if !ok {
			break
		}
		numbers = append(numbers, n)
	}
	return numbers
}

// plainCondition parses the filters that have no form with NOT-.
func plainCondition(asks *Client, name string, value []byte) (_ condition, fault string) {
	now := asks.node.sys.Elapsed()
	least, isNumber := cache.ParseInt(value)
	switch {
	case name == "skipme" && (cache.Is(value, "yes") || cache.Is(value, "no")):
		return func(c *Client) bool { return c != asks || cache.Is(value, "no") }, ""
	case name != "maxage" && name != "idle":
		return nil, cache.ErrSyntax
	case !isNumber:
		return nil, "ERR " + name + " is not an integer or out of range"
	case least <= 0:
		return nil, "ERR " + name + " should be greater than 0"
	case name == "idle":
		return func(c *Client) bool { return int64(c.idle(now)/time.Second) >= least }, ""
	}
	return func(c *Client) bool { return int64((now-c.created)/time.Second) >= least }, ""
}

// clientTexts are the filters that compare a text.
var clientTexts = map[string]func(*Client) string{
	"addr":     func(c *Client) string { return c.addr },
	"laddr":    func(c *Client) string { return c.laddr },
	"name":     func(c *Client) string { return c.shownProfile().name },
	"lib-name": func(c *Client) string { return c.shownProfile().libName },
	"lib-ver":  func(c *Client) string { return c.shownProfile().libVer },
	"user":     (*Client).userName,
	"ip": func(c *Client) string {
		host, _, _ := net.SplitHostPort(c.addr)
		return host
	},
}

// knownFlags are the flags of CLIENT LIST in Valkey. No client of this server has some of them.
const knownFlags = "AbBcdeEiIMNOPrRStTuUx"

// conditionOfProperty parses the other filters. plain is the name without NOT-.
func conditionOfProperty(n *Node, plain, name string, arg []byte) (_ condition, fault string) {
	value, filter := string(arg), "provided"
	if name != plain {
		filter = strings.ToUpper(name)
	}
	among := func(letters string) bool { return strings.Trim(value, letters) == "" }
	switch text := clientTexts[plain]; {
	case plain == "user" && n.Users().Get(value) == nil:
		return nil, "ERR No such user '" + session.Shown(arg) + "'"
	case text != nil:
		return func(c *Client) bool { return value != "" && text(c) == value }, ""
	case plain == "type":
		return conditionOfType(arg)
	case plain == "flags" && among(knownFlags):
		return func(c *Client) bool { return among(c.flags(c.shownProfile())) }, ""
	case plain == "capa" && among("r"):
		return func(c *Client) bool { return among(c.shownProfile().capabilities()) }, ""
	case plain == "flags", plain == "capa":
		return nil, "ERR Unknown " + plain + " found in the " + filter + " filter: " + session.Shown(arg)
	case plain != "db":
		return nil, cache.ErrSyntax
	}
	db, ok := cache.ParseInt(arg)
	switch {
	case !ok:
		return nil, "ERR " + strings.ToUpper(name) + " is not an integer or out of range"
	case db < 0 || db >= int64(n.layout.Databases):
		return nil, fmt.Sprintf("ERR %s number should be between 0 and %d", strings.ToUpper(name), n.layout.Databases-1)
	}
	return func(c *Client) bool { return int64(c.shownProfile().db) == db }, ""
}

func conditionOfType(arg []byte) (_ condition, fault string) {
	switch kind := strings.ToLower(string(arg)); kind {
	case "normal", "pubsub":
		return func(c *Client) bool { return c.Subscribed() == (kind == "pubsub") && !c.public.follows.Load() }, ""
	case "replica", "slave":
		return func(c *Client) bool { return c.public.follows.Load() }, ""
	case "master", "primary":
		return func(*Client) bool { return false }, "" // other nodes do not connect as clients
	}
	return nil, "ERR Unknown client type '" + session.Shown(arg) + "'"
}
