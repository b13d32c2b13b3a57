package cache

import "duva/cache/internal/glob"

// Pattern is a compiled glob pattern, as used by KEYS, SCAN MATCH and ACL rules. It matches exactly like Redis.
type Pattern = glob.Pattern

// NewPattern compiles a pattern. It retains the slice.
func NewPattern(pattern []byte) Pattern { return glob.New(pattern) }

// Match reports whether s matches a Redis glob pattern. If fold is set, ASCII letters match case-insensitively, as they
// do in setting and command names.
func Match(pattern, s []byte, fold bool) bool { return glob.Match(pattern, s, fold) }
