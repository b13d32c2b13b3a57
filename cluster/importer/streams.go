package importer

import (
	"slices"

	"duva/cache"
	"duva/cache/stream"
)

// streamOptions holds the arguments of an XADD or XTRIM that a source has replicated.
type streamOptions struct {
	trim           [][]byte // the trimming options
	producer, name []byte   // from IDMP; IDMPAUTO gives no name
	entry          [][]byte // the ID and the fields
}

func parseStreamOptions(args [][]byte) (o streamOptions) {
	exact := true
	for len(args) > 0 {
		n := 1
		switch arg := args[0]; {
		case isAny(arg, "keepref", "nomkstream"): // KEEPREF is the default and NOMKSTREAM a condition: drop both
		case isAny(arg, "delref", "acked"):
			o.trim = append(o.trim, arg)
		case len(args) > 1 && isAny(arg, "maxlen", "minid"):
			if n = 2; len(args) > 2 && isAny(args[1], "=", "~") {
				n, exact = 3, string(args[1]) == "="
			}
			o.trim = append(o.trim, args[:n]...)
		// A source replaces ~ with the exact result, but keeps LIMIT. We then drop LIMIT, because it is only valid with
		// ~.
		case len(args) > 1 && cache.Is(arg, "limit"):
			if n = 2; !exact {
				o.trim = append(o.trim, args[:n]...)
			}
		case len(args) > 1 && cache.Is(arg, "idmpauto"):
			n, o.producer = 2, args[1]
		case len(args) > 2 && cache.Is(arg, "idmp"):
			n, o.producer, o.name = 3, args[1], args[2]
		default:
			o.entry = args
			return o
		}
		args = args[n:]
	}
	return o
}

// appendStreamChange implements the function equivalent for XADD and XTRIM. A source replicates an idempotent XADD
// (IDMP or IDMPAUTO) with the ID that its entry was assigned. XADD does not accept that combination from a client, so
// it becomes a plain XADD and an XIDMPRECORD. If the ID is still *, the message was a duplicate and is dropped.
func appendStreamChange(to [][][]byte, args [][]byte) [][][]byte {
	key, o := args[1], parseStreamOptions(args[2:])
	if o.producer == nil {
		return append(to, slices.Concat(args[:2], o.trim, o.entry))
	}
	if len(o.entry) < 3 || len(o.entry)%2 == 0 {
		return append(to, args) // malformed, so let it fail
	}
	if string(o.entry[0]) == "*" {
		return to
	}
	if o.name == nil {
		o.name = stream.NameOf(o.entry[1:], nil)
	}
	to = append(to, slices.Concat(args[:2], o.entry), command("XIDMPRECORD", key, o.producer, o.name, o.entry[0]))
	// trim last, because that may remove the new entry
	if slices.ContainsFunc(o.trim, func(arg []byte) bool { return isAny(arg, "maxlen", "minid") }) {
		to = append(to, append(command("XTRIM", key), o.trim...))
	}
	return to
}

// harmless reports whether a command failed without losing anything. XIDMPRECORD fails if the stream here still
// remembers a message name that the source had forgotten, because the servers' settings or clocks differ. The name is
// recorded either way, so duplicates are still detected.
func harmless(errMsg string) bool { return errMsg == cache.ErrOtherEntry }
