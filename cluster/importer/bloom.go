package importer

import (
	"slices"

	"duva/cache"
)

// SetBloomDefaults sets the options of BF.INSERT that stand for the settings of the source. The filters that its
// commands create get them, unless a command has its own.
func (p *Plan) SetBloomDefaults(options [][]byte) { p.bloom = options }

// withBloomDefaults returns a command that creates the same filter here as the given one at the source.
func (p *Plan) withBloomDefaults(name string, args [][]byte) [][]byte {
	if len(p.bloom) == 0 || len(args) < 3 {
		return args
	}
	switch name {
	case "bf.add", "bf.madd":
		return slices.Concat(command("BF.INSERT", args[1]), p.bloom, command("ITEMS", args[2:]...))
	case "bf.insert": // the last value of an option counts
		return slices.Concat(args[:2], p.bloom, args[2:])
	case "bf.reserve":
		at := slices.IndexFunc(p.bloom, func(word []byte) bool { return cache.Is(word, "expansion") })
		if len(args) == 4 && at >= 0 {
			return slices.Concat(args, p.bloom[at:at+2])
		}
	}
	return args
}

// SetBloomDefaults sets the defaults for filters that the files create implicitly. As when Redis loads the files, they
// come from the configuration.
func (r *Replay) SetBloomDefaults(defaults cache.BloomDefaults) { r.space.SetBloomDefaults(defaults) }
