package script

import (
	"errors"
	"slices"
	"strings"

	"duva/cache"
)

// flags are the flags of a script. Those of EVAL have them in their first line, as in "#!lua flags=no-writes,allow-oom".
type flags uint8

const (
	noWrites flags = 1 << iota
	allowOOM
	allowStale
	noCluster
	allowCrossSlot
	declared // the script has such a line, or is a function
)

// flagNames has the names of the flags, in Redis's order.
var flagNames = [...]string{"no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"}

// flagNamed returns the flag with a name, or 0.
func flagNamed(name string) flags {
	i := slices.Index(flagNames[:], name)
	if i < 0 {
		return 0
	}
	return 1 << i
}

// names returns the names of the flags that are set.
func (f flags) names() (names []string) {
	for i, name := range flagNames {
		if f&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return names
}

// parseShebang parses the first line of a script if it begins with "#!", and returns the rest of the script. The errors are those of
// Redis's eval.c.
func parseShebang(text string) (f flags, rest string, err error) {
	if !strings.HasPrefix(text, "#!") {
		return 0, text, nil
	}
	end := strings.IndexByte(text, '\n')
	if end < 0 {
		return 0, "", errors.New("ERR Invalid script shebang")
	}
	words := strings.Fields(text[:end])
	if words[0] != "#!lua" {
		return 0, "", errors.New("ERR Unexpected engine in script shebang: " + words[0])
	}
	f = declared
	for _, word := range words[1:] {
		list, ok := strings.CutPrefix(word, "flags=")
		if !ok {
			return 0, "", errors.New("ERR Unknown lua shebang option: " + word)
		}
		for name := range strings.SplitSeq(list, ",") {
			flag := flagNamed(name)
			if flag == 0 && list != "" {
				return 0, "", errors.New("ERR Unexpected flag in script shebang: " + name)
			}
			f |= flag
		}
	}
	return f, text[end:], nil // the newline remains, so errors have the right line
}

// NeedsMemory reports whether the script must not run if no memory is left: it declares its flags, and allow-oom is not among them.
func (s *Script) NeedsMemory() bool { return s.flags&declared != 0 && s.flags&(noWrites|allowOOM) == 0 }

// Flags returns the flags of a command that calls the script. As in Redis, the flags of the script replace the assumption that it may write.
func (s *Script) Flags(cmd *cache.Command) cache.Flags {
	switch {
	case s.flags&declared == 0 || cmd.Flags&cache.ReadOnly != 0:
		return cmd.Flags
	case s.flags&noWrites != 0:
		return cmd.Flags&^cache.MayReplicate | cache.ReadOnly
	case s.flags&allowOOM != 0:
		return cmd.Flags | cache.Write
	}
	return cmd.Flags | cache.Write | cache.DenyOOM
}

// Refuses returns the error of a command that must not run the script because of its flags, or "".
func (s *Script) Refuses(cmd *cache.Command, clustered bool) string {
	switch {
	case s.flags&declared == 0:
		return ""
	case s.flags&noCluster != 0 && clustered:
		return "ERR Can not run script on cluster, 'no-cluster' flag is set."
	case s.flags&noWrites == 0 && cmd.Flags&cache.ReadOnly != 0:
		return "ERR Can not execute a script with write flag using *_ro command."
	}
	return ""
}
