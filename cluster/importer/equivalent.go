package importer

import (
	"slices"

	"duva/cache"
)

// What a command of the source does, but its equivalent does not.
const lacksProducerIDs = "ids of producers"

// equivalent appends commands of this server that have the effect which a command had at the source. name is in lower case. Most
// commands are their own equivalent. If a part of the effect is missing, lacks names it.
//
// A source passes on only commands that have changed something, so their conditions were true there and are left out.
func equivalent(name string, args [][]byte, to [][][]byte) (_ [][][]byte, lacks string) {
	if len(args) < 2 {
		return append(to, args), ""
	}
	key := args[1]
	switch name {
	case "set":
		if len(args) > 3 {
			args = append(args[:3:3], withoutConditions(args[3:])...)
		}
	case "delex", "delifeq":
		args = command("DEL", key)
	case "msetex": // MSETEX count key value ... options
		if n, ok := cache.ParseInt(args[1]); ok && n > 0 && n <= int64(len(args)-2)/2 {
			options := withoutConditions(args[2+2*n:])
			for pair := range slices.Chunk(args[2:2+2*n], 2) {
				to = append(to, append(command("SET", pair...), options...))
			}
			return to, ""
		}
	case "hsetex":
		if options, fields, ok := cutList(args[2:], "fields", 2); ok {
			options = slices.DeleteFunc(slices.Clone(options), func(option []byte) bool { return isAny(option, "nx", "xx", "fnx", "fxx") })
			if list := args[len(args)-len(fields)-2:]; len(options) > 0 {
				args = slices.Concat(args[:2], options, list)
			} else {
				args = append(command("HSET", key), fields...)
			}
		}
	case "hgetdel":
		if _, fields, ok := cutList(args[2:], "fields", 1); ok {
			args = append(command("HDEL", key), fields...)
		}
	case "pfcount", "script": // they fill caches
		return to, ""
	case "xadd", "xtrim":
		args, lacks = plainStreamOptions(args)
	case "xdelex":
		if options, ids, ok := cutList(args[2:], "ids", 1); ok && keepsReferences(options) {
			args = append(command("XDEL", key), ids...)
		}
	case "xackdel": // it deletes only pending entries, so of several it is not known which
		if options, ids, ok := cutList(args[min(3, len(args)):], "ids", 1); ok && keepsReferences(options) && len(ids) == 1 {
			return append(to, command("XACK", key, args[2], ids[0]), command("XDEL", key, ids[0])), ""
		}
	}
	return append(to, args), lacks
}

// changesFirstKey reports whether a command that this server lacks changes only the key in its first argument.
func changesFirstKey(name string) bool {
	return name == "xdelex" || name == "xackdel" || name == "xnack"
}

func command(name string, args ...[]byte) [][]byte { return append([][]byte{[]byte(name)}, args...) }

// isAny reports whether an argument is one of some words in lower case.
func isAny(arg []byte, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return cache.Is(arg, word) })
}

// isLifetime reports whether an option is followed by a deadline or a time to live.
func isLifetime(option []byte) bool { return isAny(option, "pxat", "exat", "px", "ex") }

// withoutConditions returns the options of SET or MSETEX that change the result.
func withoutConditions(options [][]byte) (kept [][]byte) {
	for i := 0; i < len(options); i++ {
		switch {
		case isAny(options[i], "ifeq", "ifne", "ifdeq", "ifdne"):
			i++
		case !isAny(options[i], "nx", "xx", "get"):
			kept = append(kept, options[i])
		}
	}
	return kept
}

// cutList divides arguments of the form "options word count list". Each item of the list has width arguments.
func cutList(args [][]byte, word string, width int64) (options, list [][]byte, ok bool) {
	at := slices.IndexFunc(args, func(arg []byte) bool { return cache.Is(arg, word) })
	if at < 0 || at+2 >= len(args) {
		return nil, nil, false
	}
	n, _ := cache.ParseInt(args[at+1])
	return args[:at], args[at+2:], n*width == int64(len(args)-at-2)
}

// keepsReferences reports whether the options of a command that deletes entries of a stream leave the groups unchanged.
func keepsReferences(options [][]byte) bool {
	return len(options) == 0 || len(options) == 1 && cache.Is(options[0], "keepref")
}

// plainStreamOptions removes KEEPREF, which is the default, and the ids of producers from XADD or XTRIM.
func plainStreamOptions(args [][]byte) (_ [][]byte, lacks string) {
	for i := 2; i < len(args); {
		drop := 0
		switch arg := args[i]; {
		case cache.Is(arg, "keepref"):
			drop = 1
		case cache.Is(arg, "idmpauto"):
			drop, lacks = 2, lacksProducerIDs
		case cache.Is(arg, "idmp"):
			drop, lacks = 3, lacksProducerIDs
		case cache.Is(arg, "nomkstream"):
			i++
		case isAny(arg, "maxlen", "minid", "limit"):
			if i += 2; i <= len(args) && isAny(args[i-1], "=", "~") {
				i++
			}
		default: // the id of the new entry
			return args, lacks
		}
		if drop > 0 {
			args = slices.Concat(args[:i], args[min(i+drop, len(args)):])
		}
	}
	return args, lacks
}
