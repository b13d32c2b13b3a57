package cache

import (
	"fmt"
	"strings"
)

// A log has commands, so a replica of an earlier release would answer a new command or option with an error, and differ from its
// leader. Two rules prevent this. A cluster refuses a call until it has the level that the call needs: see Command.Refusal. And a call
// with the mark Legacy runs as on level 3, where these commands and options are unknown: see Command.ForLegacy.

// legacyLevel is the highest level of calls with the mark Legacy.
const legacyLevel = 3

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

// LegacyRefusal is Refusal for a call with the mark Legacy.
func (c *Command) LegacyRefusal(args [][]byte) string { return c.Refusal(args, legacyLevel) }

// ForLegacy returns the row of a table for a call with the mark Legacy: it has the arity and finds the keys as on level 3. It returns nil
// if that level lacks the command.
func (c *Command) ForLegacy() *Command {
	switch {
	case c.Level > legacyLevel:
		return nil
	case c.legacy != nil:
		return c.legacy
	}
	return c
}

// deriveLegacy creates the row for ForLegacy, if it differs.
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
