package script

import (
	"bytes"

	"duva/cache"
)

const errSomeKeys = "A script sees only the keys of one shard: send this command outside of the script, " +
	"or scan a pattern with the {tag} of KEYS[1]"

// missesKeys reports whether the reply to c would be incomplete because it may cover keys in other shards.
func (e *Engine) missesKeys(c *cache.Call) bool {
	if !c.Cmd.Has(cache.AllKeys) || c.Cmd.Flags&cache.Write != 0 {
		return false
	}
	hashed, fixed := hashedPart(patternOf(c.Cmd, c.Args))
	key := e.space.Layout().Key(hashed)
	return !fixed || !e.inShard(&key)
}

// noteMissedKeys calls MissedKeys, unless this node is only replaying the script from a log.
func (e *Engine) noteMissedKeys(failed bool) {
	if e.MissedKeys != nil && e.marks&cache.Unheard == 0 {
		e.MissedKeys(failed)
	}
}

func isScan(cmd *cache.Command) bool { return listsAllKeys(cmd) || hasCursor(cmd) }

func listsAllKeys(cmd *cache.Command) bool { return cmd.Name == "keys" }

func hasCursor(cmd *cache.Command) bool { return cmd.Name == "scan" }

// patternOf returns the pattern of KEYS or SCAN, or "*" if the command has none.
func patternOf(cmd *cache.Command, args [][]byte) []byte {
	pattern := []byte("*")
	switch cmd.Name {
	case "keys":
		pattern = args[1]
	case "scan":
		for i := 2; i+1 < len(args); i += 2 {
			if cache.Is(args[i], "match") {
				pattern = args[i+1]
			}
		}
	}
	return pattern
}

// cursorOf returns the cursor at which KEYS or SCAN begins.
func cursorOf(cmd *cache.Command, args [][]byte) string {
	if hasCursor(cmd) {
		return string(args[1])
	}
	return "0"
}

// leadingTag returns the hash tag that precedes a pattern's first special character, or nil. If there is one, all
// matching keys hash to the same slot as the pattern itself.
func leadingTag(pattern []byte) []byte {
	if special := bytes.IndexAny(pattern, `*?[\`); special >= 0 {
		pattern = pattern[:special]
	}
	if tag, ok := hashTag(pattern); ok {
		return tag
	}
	return nil
}

// hashedPart returns the text that determines the slot of keys that match pattern: its hash tag, or the whole key if
// there are no wildcards. fixed is false if that text contains wildcards. Wildcards before a tag, as in *:{user1}, are
// assumed not to match another tag.
func hashedPart(pattern []byte) (text []byte, fixed bool) {
	wild := false
	for i := 0; i < len(pattern); i++ {
		switch b := pattern[i]; {
		case b == '\\' && i+1 < len(pattern):
			i++
			text = append(text, pattern[i])
		case b != '*' && b != '?' && b != '[':
			text = append(text, b)
		case bytes.IndexByte(text, '{') >= 0:
			return hashTag(text)
		default:
			text, wild = text[:0], true
			for ; b == '[' && i < len(pattern) && pattern[i] != ']'; i++ {
				if pattern[i] == '\\' {
					i++
				}
			}
		}
	}
	if wild {
		return hashTag(text)
	}
	return text, true
}

// hashTag returns the hash tag of a key, and reports whether it has one.
func hashTag(key []byte) (tag []byte, ok bool) {
	_, rest, _ := bytes.Cut(key, []byte("{"))
	tag, _, ok = bytes.Cut(rest, []byte("}"))
	return tag, ok && len(tag) > 0
}
