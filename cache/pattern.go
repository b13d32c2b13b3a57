package cache

import "duva/cache/internal/glob"

// Pattern is a compiled glob pattern, for KEYS, SCAN MATCH, CONFIG GET or COMMAND LIST. It matches exactly like Redis.
type Pattern = glob.Pattern

// NewPattern compiles a pattern. It keeps the slice.
func NewPattern(pattern []byte) Pattern { return glob.New(pattern) }

// Match reports whether s matches a glob pattern of Redis. With fold, ASCII letters of either case are equal, as in
// the names of settings and commands.
func Match(pattern, s []byte, fold bool) bool { return glob.Match(pattern, s, fold) }
