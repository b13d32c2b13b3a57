package importio

import (
	"fmt"
	"slices"

	"duva/cluster/node/indexset"
)

// liveNames maps each index name or alias on this server to the index that it refers to.
type liveNames map[string]string

// aliasesOf returns the aliases in an FT.CREATE command. It returns none for a malformed command, which will fail when
// it runs.
func aliasesOf(create [][]byte) []string {
	aliases, _, _ := indexset.CutAliases(create)
	return aliases
}

// askNames returns all of this server's indexes, plus any of its aliases whose names appear in creates.
func (m *importing) askNames(creates [][][]byte) (liveNames, error) {
	c, err := m.dialLeader(0)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	indexes, err := listIndexes(c)
	if err != nil || len(indexes) == 0 {
		return nil, err
	}
	live := liveNames{}
	for _, name := range indexes {
		live[name] = name
	}
	for _, create := range creates {
		for _, name := range append(aliasesOf(create), string(create[1])) {
			if live[name] != "" {
				continue
			}
			info, err := c.Ask("FT.INFO", name)
			if err != nil && !unknownIndex.MatchString(err.Error()) {
				return nil, err
			}
			live[name] = string(infoField(info, "index_name").Text)
		}
	}
	return live, nil
}

// checkIndexes returns an error if one of the FT.CREATE commands needs a name that is in use here and must not be
// replaced. For a restore with Skip, it only records the names that are in use.
func (m *importing) checkIndexes(creates [][][]byte) error {
	if len(creates) == 0 || m.wroteKeys { // a retry would find the names that the first attempt created
		return nil
	}
	live, err := m.askNames(creates)
	if err != nil {
		return fmt.Errorf("the indexes of this server cannot be checked: %w", err)
	}
	if m.skips != nil {
		m.skips.names = live
		return nil
	}
	return live.checkConflicts(creates, m.source.Replace)
}

// checkConflicts returns an error for the first name that is already in use. If replace is set, an index may replace an
// index, an alias may replace an alias, and all names of a replaced index count as free. An index cannot take the name
// of any other alias, because the alias would be hidden rather than removed.
func (live liveNames) checkConflicts(creates [][][]byte, replace bool) error {
	stays := func(index string) bool {
		replaces := func(create [][]byte) bool { return replace && string(create[1]) == index }
		return index != "" && !slices.ContainsFunc(creates, replaces)
	}
	for _, create := range creates {
		switch name := string(create[1]); {
		case !stays(live[name]):
		case live[name] == name:
			return fmt.Errorf("the index %.100q exists here already; the option replace overwrites it", name)
		default:
			return fmt.Errorf("the index %.100q has the name of an alias here: delete that with FT.ALIASDEL", name)
		}
		for _, alias := range aliasesOf(create) {
			switch {
			case !stays(live[alias]):
			case live[alias] == alias:
				return fmt.Errorf("the alias %.100q has the name of an index here: drop that with FT.DROPINDEX", alias)
			case !replace:
				return fmt.Errorf("the alias %.100q exists here already; the option replace moves it", alias)
			}
		}
	}
	return nil
}

// withoutTaken removes the aliases that are already in use from an FT.CREATE command. It returns nil if the index name
// itself is in use.
func (live liveNames) withoutTaken(create [][]byte) [][]byte {
	if live[string(create[1])] != "" {
		return nil
	}
	aliases, plain, err := indexset.CutAliases(create)
	if err != nil {
		return create // the server will reject it
	}
	return indexset.Aliased(plain, slices.DeleteFunc(aliases, func(alias string) bool { return live[alias] != "" }))
}
