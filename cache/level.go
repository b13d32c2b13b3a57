package cache

import (
	"fmt"
	"strings"
)

// A log has commands, so a replica of an earlier release would answer a new command or option with an error, and differ from its
// leader. Two rules prevent this. A cluster refuses a call until it has the level that the call needs: see Command.Refusal. And a call
// from a log entry runs as on the level of that entry: see Call.Below and Command.AtLevel.

// legacyLevel is the highest level whose entries do not state it.
const legacyLevel = 3

// Below reports whether the call is from a log entry below a level. It must then keep the effect that it had there.
func (c *Call) Below(level int) bool {
	return c.Level != 0 && int(c.Level) < level || c.Marks&Legacy != 0 && legacyLevel < level
}

// Refusal returns the error for a call in a cluster whose level is too low for the command or one of its options, or "". The arity allows
// args.
func (c *Command) Refusal(args [][]byte, level int) string {
	needed, option := c.Level, ""
	if needed <= level && c.OptionLevel != nil {
		needed, option = c.OptionLevel(args)
	}
	if needed <= level {
		return ""
	}
	name := strings.ToUpper(c.Name)
	if option != "" {
		name += " with " + option
	}
	return fmt.Sprintf("ERR %s needs level %d, the cluster has %d", name, needed, level)
}

// LegacyRefusal is Refusal at level 3.
//
// Deprecated: Use Refusal.
func (c *Command) LegacyRefusal(args [][]byte) string { return c.Refusal(args, legacyLevel) }

// ForLegacy is AtLevel(3).
//
// Deprecated: Use AtLevel.
func (c *Command) ForLegacy() *Command { return c.AtLevel(legacyLevel) }

// AtLevel returns the row that has the arity and finds the keys as on a level, or nil if that level lacks the command.
func (c *Command) AtLevel(level int) *Command {
	switch {
	case c.Level > level:
		return nil
	case c.legacy != nil && level <= legacyLevel:
		return c.legacy
	}
	return c
}

// deriveLegacy creates the row for level 3, if it differs.
func (c *Command) deriveLegacy() {
	if c.LegacyArity == 0 && c.StreamsFrom == 0 {
		return
	}
	row := *c
	row.isLegacy = true
	if c.LegacyArity != 0 {
		row.Arity = c.LegacyArity
	}
	c.legacy = &row
}

// wordsOfLevel4 returns an OptionLevel for a command that needs level 4 if one of the words is among its arguments from a position on.
// The words are in lower case. It suits commands that have no keys, members or other free text there.
func wordsOfLevel4(from int, words ...string) func([][]byte) (int, string) {
	return func(args [][]byte) (level int, option string) {
		for _, arg := range args[min(from, len(args)):] {
			for _, word := range words {
				if Is(arg, word) {
					return 4, strings.ToUpper(word)
				}
			}
		}
		return 0, ""
	}
}

// wordOfLevel4 is wordsOfLevel4 for one word, in a command that has free text behind the option valued.
func wordOfLevel4(from int, word, valued string) func([][]byte) (int, string) {
	return func(args [][]byte) (level int, option string) {
		for i := from; i < len(args); i++ {
			if Is(args[i], word) {
				return 4, strings.ToUpper(word)
			}
			if Is(args[i], valued) {
				i++
			}
		}
		return 0, ""
	}
}
