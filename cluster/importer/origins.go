package importer

import (
	"slices"

	"duva/cache"
)

// concernsOrigin reports whether a write from the source may use a key that belongs to an origin.
func (p *Plan) concernsOrigin(cmd *cache.Command, args [][]byte) bool {
	switch {
	case cmd.Flags&cache.Write == 0 || !p.target.Origins.OwnsAny():
		return false
	case cmd.Has(cache.Swaps):
		return (number(args[1]) == 0) != (number(args[2]) == 0)
	case cmd.Scope == cache.ScopePatterns && cmd.Patterns(args) != "": // SORT's patterns can read any key
		return p.db == 0
	}
	owned := func(k place) bool { return p.target.Origins.Owns(k.db, k.name) }
	return slices.ContainsFunc(p.places(p.db, cmd, args), owned)
}

// avoidOrigins skips the origin keys in a write, but preserves its effect on the other keys, either immediately or by
// copying them later. A SWAPDB cannot be divided that way, and is reported as not applied.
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

// Skipped returns the number of writes that were fully or partly skipped because their keys belong to an origin.
func (p *Plan) Skipped() int64 { return p.skipped }
