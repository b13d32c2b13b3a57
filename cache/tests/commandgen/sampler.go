package commandgen

import "duva/cache"

// sampler generates the values and arguments of one data type.
type sampler struct {
	// fill returns commands that create key with a value that holds about as much as elements.
	fill func(g *Generator, key string, elements []string) []Command

	// value returns an argument that is not a key, for one of the type's commands. It returns "" if a generic value will
	// do. It may be nil.
	value func(b *builder, a cache.Argument) string
}

// samplers maps a command group to its sampler. Each type adds itself, in its own file.
var samplers = map[string]sampler{}
