package importer

import (
	"slices"

	"duva/cache"
)

// concernsOrigin reports whether a write of the source may use a key that an origin owns.
func (p *Plan) concernsOrigin(cmd *cache.Command, args [][]byte) bool {
	switch {
	case cmd.Flags&cache.Write == 0 || !p.target.Origins.OwnsAny():
		return false
	case cmd.Has(cache.Swaps):
		return (number(args[1]) == 0) != (number(args[2]) == 0)
	case cmd.Scope == cache.ScopePatterns && cmd.Patterns(args) != "": // SORT reads keys that it does not name
		return p.db == 0
	}
	owned := func(k place) bool { return p.target.Origins.Owns(k.db, k.name) }
	return slices.ContainsFunc(p.places(p.db, cmd, args), owned)
}

// avoidOrigins brings about the effect of such a write on the other keys, at once or by a copy at the end.
func (p *Plan) avoidOrigins(cmd *cache.Command, args [][]byte, to []Job) ([]Job, error) {
	p.skipped++
	if cmd.Has(cache.Swaps) {
		p.Leave(cmd.Name)
	}
	if parts := byKey(cmd, args); parts != nil {
		return p.addParts(parts, to), nil
	}
	return to, p.setAside(p.places(p.db, cmd, args), untilRecopied)
}

// Skipped returns the number of writes that were skipped, or a part of them, because an origin owns their keys.
func (p *Plan) Skipped() int64 { return p.skipped }
