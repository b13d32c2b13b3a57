package importer

import (
	"fmt"
	"strings"

	"duva/cache"
	"duva/cluster/node/indexset"
	"duva/resp"
)

// appendIndexChange implements the function equivalent for the commands that create, alter and drop indexes. Redis
// replicates these commands under internal names, with a leading underscore if it has a cluster coordinator.
//
// ok is false for any other command, and for a drop that would also delete the indexed keys. Redis normally replicates
// those deletions as separate DELs.
func appendIndexChange(to [][][]byte, name string, args [][]byte) (_ [][][]byte, ok bool) {
	keeps := len(args) == 3 && isAny(args[2], "_forcekeepdocs", "keepdocs")
	switch strings.TrimPrefix(name, "_") {
	case "ft.create", "ft._createifnx":
		return append(to, command("FT.DROPINDEX", args[1]), command("FT.CREATE", args[1:]...)), true
	case "ft.dropindex", "ft._dropindexifx":
		keeps = keeps || len(args) == 2 || len(args) == 3 && len(args[2]) == 0
	case "ft.alter", "ft._alterifnx":
		return append(to, command("FT.ALTER", args[1:]...)), true
	case "ft.aliasadd", "ft._aliasaddifnx", "ft.aliasupdate":
		return append(to, command("FT.ALIASUPDATE", args[1:]...)), true
	case "ft.aliasdel", "ft._aliasdelifx":
		return append(to, command("FT.ALIASDEL", args[1:]...)), true
	case "ft.drop", "ft._dropifx":
	default:
		return to, false
	}
	if keeps {
		to = append(to, command("FT.DROPINDEX", args[1]))
	}
	return to, keeps
}

// changesIndex reports whether a command creates, alters or drops an index without changing any key.
func changesIndex(args [][]byte) bool {
	return cache.Is(args[0], "ft.create") && len(args) > 1 || cache.Is(args[0], "ft.dropindex") && len(args) == 2 ||
		indexset.IsEdit(args)
}

// repeatsEdit reports whether an error reply means that an index edit has already been applied. An import reads the
// index definitions after the dump, so they may already include edits from the replication stream.
func repeatsEdit(args [][]byte, reply string) bool {
	exists := strings.HasPrefix(reply, "ERR Duplicate field")
	return indexset.IsEdit(args) && (exists || reply == string(indexset.ErrUnknownAlias))
}

// changeIndex runs a command for which changesIndex is true.
func (r *Replay) changeIndex(args [][]byte) error {
	if cache.Is(args[0], "ft.dropindex") {
		if rest, err := r.indexes.Without(string(args[1])); err == nil {
			r.indexes = rest
		}
		return nil
	}
	var more *indexset.Set
	var err error
	if indexset.IsEdit(args) {
		more, err = r.indexes.Edited(args)
	} else {
		more, err = r.indexes.WithText(resp.AppendCommand(nil, args...))
	}
	if err != nil && repeatsEdit(args, err.Error()) { // Redis ignores it too
		return nil
	}
	if err != nil {
		return fmt.Errorf("this server cannot create the index %.64q (%w): drop it in Redis and send BGREWRITEAOF there, or use IMPORT with FINISH FORCE", args[1], err)
	}
	r.indexes = more
	return nil
}
