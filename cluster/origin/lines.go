package origin

import (
	"slices"

	"duva/config"
)

// Lines holds a server's origins, one per origin setting. It is immutable, and a nil *Lines has no origins.
//
// It says how a key from an RDB file or another server relates to the origins. Such a key is an old copy, not a
// client's write, so loading, restoring or importing it must not send it to its origin.
type Lines struct {
	lines    []config.Origin
	patterns []Pattern
}

// NewLines returns the Lines for the origin settings.
func NewLines(lines []config.Origin) *Lines {
	l := &Lines{lines: lines}
	for _, line := range lines {
		l.patterns = append(l.patterns, NewPattern(line.Pattern))
	}
	return l
}

// Of returns the origin of a key, or nil.
func (l *Lines) Of(db int, key []byte) *config.Origin {
	if l == nil || db != 0 {
		return nil
	}
	var stars [9][]byte
	for i, pattern := range l.patterns {
		if _, ok := pattern.Match(stars[:0], key); ok {
			return &l.lines[i]
		}
	}
	return nil
}

// Receives reports whether a client's write to key would be sent to an origin.
func (l *Lines) Receives(db int, key []byte) bool {
	line := l.Of(db, key)
	return line != nil && writes(line)
}

// Owns reports whether key has an origin that receives writes or is followed. An old copy of such a key is unsafe,
// because it could overwrite the origin's value, or may have missed change notifications.
func (l *Lines) Owns(db int, key []byte) bool {
	line := l.Of(db, key)
	return line != nil && owns(line)
}

// OwnsAny reports whether Owns may be true for some key.
func (l *Lines) OwnsAny() bool {
	return l != nil && slices.ContainsFunc(l.lines, func(line config.Origin) bool { return owns(&line) })
}

func writes(line *config.Origin) bool { return line.Through || line.Behind }
func owns(line *config.Origin) bool   { return writes(line) || line.Follow }
