package importer

import (
	"slices"

	"duva/cache"
	"duva/cache/typeconfig"
)

// SetBloomDefaults sets the BF.INSERT options that correspond to the source's configuration. They apply to the filters
// that the source's commands create, unless a command overrides them.
func (p *Plan) SetBloomDefaults(options [][]byte) { p.bloom = options }

// withBloomDefaults rewrites a command so that it creates the same filter here as it did on the source.
func (p *Plan) withBloomDefaults(name string, args [][]byte) [][]byte {
	if len(p.bloom) == 0 || len(args) < 3 {
		return args
	}
	switch name {
	case "bf.add", "bf.madd":
		return slices.Concat(command("BF.INSERT", args[1]), p.bloom, command("ITEMS", args[2:]...))
	case "bf.insert": // the last value of an option wins
		return slices.Concat(args[:2], p.bloom, args[2:])
	case "bf.reserve":
		at := slices.IndexFunc(p.bloom, func(word []byte) bool { return cache.Is(word, "expansion") })
		if len(args) == 4 && at >= 0 {
			return slices.Concat(args, p.bloom[at:at+2])
		}
	}
	return args
}

// SetTypeSettings sets the defaults for the values that the append-only files create without options. They come from
// the configuration of the server that reads the files.
func (r *Replay) SetTypeSettings(to *typeconfig.Settings) { r.space.SetTypeSettings(to) }
