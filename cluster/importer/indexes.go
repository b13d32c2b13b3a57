package importer

import (
	"fmt"
	"strings"

	"duva/cache"
	"duva/resp"
)

// appendIndexChange is equivalent for the commands that create and drop indexes. ok is false for any other command. Redis passes them on
// under names of its own, with an underscore first if it has a coordinator for clusters. It passes on the keys that a drop deletes as DEL.
func appendIndexChange(to [][][]byte, name string, args [][]byte) (_ [][][]byte, ok bool) {
	keeps := len(args) == 3 && isAny(args[2], "_forcekeepdocs", "keepdocs")
	switch strings.TrimPrefix(name, "_") {
	case "ft.create", "ft._createifnx":
		return append(to, command("FT.DROPINDEX", args[1]), command("FT.CREATE", args[1:]...)), true
	case "ft.dropindex", "ft._dropindexifx":
		keeps = keeps || len(args) == 2
	case "ft.drop", "ft._dropifx":
	default:
		return to, false
	}
	if keeps {
		to = append(to, command("FT.DROPINDEX", args[1]))
	}
	return to, keeps
}

// changesIndex reports whether a command creates or drops an index, and changes no key.
func changesIndex(args [][]byte) bool {
	return cache.Is(args[0], "ft.create") && len(args) > 1 || cache.Is(args[0], "ft.dropindex") && len(args) == 2
}

// changeIndex runs a command for which changesIndex is true.
func (r *Replay) changeIndex(args [][]byte) error {
	if cache.Is(args[0], "ft.dropindex") {
		if rest, err := r.indexes.Without(string(args[1])); err == nil {
			r.indexes = rest
		}
		return nil
	}
	more, err := r.indexes.WithText(resp.AppendCommand(nil, args...))
	if err != nil {
		return fmt.Errorf("this server cannot create the index %.64q (%w): drop it in Redis and send BGREWRITEAOF there, or use IMPORT with FINISH FORCE", args[1], err)
	}
	r.indexes = more
	return nil
}
