package commandgen

import (
	"duva/cache"
	"duva/resp"
)

// Random commands alone would rarely build a large value. This file generates commands that do.

// renew returns commands that give key a new value of the type that the current command group operates on. They also
// rewrite one of the SORT weight keys.
func (g *Generator) renew(key string) []Command {
	commands := []Command{{"del", key}}
	for _, c := range g.fill(key) {
		if g.oneIn(20) && cache.Partable(c.Args()) {
			commands = append(commands, inParts(c)...)
		} else {
			commands = append(commands, c)
		}
	}
	if g.oneIn(4) {
		commands = append(commands, Command{"pexpire", key, itoa(1 + g.rand.IntN(10_000))})
	}
	weight, life := g.weightKey(), itoa(1+g.rand.IntN(10_000))
	return append(commands, Command{"del", weight}, g.pick(
		Command{"set", weight, g.pick(g.score(), g.bytes(g.skewed(600))), "PX", life},
		Command{"hsetex", weight, "PX", life, "FIELDS", "1", "field", g.score()}))
}

// inParts splits a long command into the commands that an import would send instead.
func inParts(long Command) (commands []Command) {
	for _, args := range cache.InParts(long.Args()) {
		var c Command
		for _, arg := range args {
			c = append(c, string(arg))
		}
		commands = append(commands, c)
	}
	return commands
}

// fill returns commands that create key with a value of the current group's type.
func (g *Generator) fill(key string) []Command {
	n, stride := g.pick(g.size, 1+g.skewed(g.size)), g.pick(1, 1, 2)
	each := func(name string, words func(element string) []string) []Command {
		c := Command{name, key}
		for i := range n {
			c = append(c, words(g.elementAt(i*stride))...)
		}
		return []Command{c}
	}
	alone := func(element string) []string { return []string{element} }
	switch g.group {
	case "string", "bitmap":
		return []Command{{"set", key, g.pick(g.bytes(g.length), g.bytes(g.skewed(g.length)), g.element())}}
	case "hyperloglog":
		return each("pfadd", alone)
	case "list":
		return each("rpush", func(string) []string { return []string{g.element()} })
	case "set":
		return each("sadd", alone)
	case "hash":
		return each("hset", func(field string) []string { return []string{field, g.element()} })
	case "sorted-set":
		score := g.pick(g.score, g.score, func() string { return "1" })
		return each("zadd", func(member string) []string { return []string{score(), member} })
	case "geo":
		return each("geoadd", func(member string) []string { return []string{g.degrees(), g.degrees(), member} })
	case "json":
		return []Command{{"json.set", key, "$", g.document(n)}}
	case "stream":
		return g.fillStream(key, 1+n/4)
	}
	s, found := samplers[g.group]
	if !found {
		panic("commandgen: samplers has no entry for the group " + g.group)
	}
	elements := make([]string, n)
	for i := range elements {
		elements[i] = g.elementAt(i * stride)
	}
	return s.fill(g, key, elements)
}

func (g *Generator) fillStream(key string, entries int) (commands []Command) {
	for i := range entries {
		commands = append(commands, Command{"xadd", key, itoa(i) + "-1", "field", g.element()})
	}
	return append(commands, Command{"xgroup", "create", key, "workers", "0"},
		Command{"xreadgroup", "GROUP", "workers", "ann", "COUNT", itoa(g.skewed(entries)), "STREAMS", key, ">"})
}

// payload returns a RESTORE payload of the current group's type.
func (g *Generator) payload() string {
	return string(g.lastReply(append(g.fill("key"), Command{"dump", "key"})...).Text)
}

// lastReply runs commands on an empty keyspace, and returns the reply to the last one.
func (g *Generator) lastReply(commands ...Command) resp.Value {
	space := cache.NewKeyspace(cache.Layout{Shards: 1, Owners: 1, Databases: 1}).All()
	var call *cache.Call
	for _, c := range commands {
		call = c.Call(table(), space.Layout())
		call.Now = g.now
		space.Do(call)
	}
	return decode(call.Reply)
}
