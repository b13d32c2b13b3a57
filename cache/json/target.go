package json

import (
	"bytes"
	"slices"

	"duva/cache/json/jsondoc"
)

// Target is a place in a document that a write changes.
type Target struct {
	Path    []byte // consists of single names and indexes, such as $["tags"][1]
	Missing bool   // the place is a member that its object does not have yet
	IsArray bool
}

// DiffersInRedis reports whether a write may have another effect in Redis. Redis resolves all paths of a command first,
// and then changes one location after the other, even if an earlier change has moved or created the value there. The
// argument name must be lowercase.
func DiffersInRedis(name string, args [][]byte) bool {
	switch name {
	case "json.mset":
		seen := map[string]bool{}
		for i := 1; i+2 < len(args); i += 3 {
			if seen[string(args[i])] {
				return true
			}
			seen[string(args[i])] = true
		}
	case "json.arrinsert", "json.arrpop", "json.arrtrim", "json.merge":
		return len(args) > 2 && bytes.Contains(args[2], []byte("..")) // only then can one match contain another
	}
	return false
}

// Targets resolves a path in a compact document, as Redis does before it changes anything.
func Targets(doc jsondoc.Value, pathText []byte) (targets []Target, err error) {
	var w jsondoc.Workspace
	var path jsondoc.Path
	if err := path.Parse(pathText); err != nil {
		return nil, err
	}
	w.Begin(len(doc))
	matches, err := w.Find(&path, doc)
	for _, m := range matches {
		targets = append(targets, Target{Path: w.Location(doc, m), IsArray: m.In(doc).Kind() == jsondoc.Array})
	}
	if err != nil || len(targets) > 0 || !path.IsStatic() || path.LastName() == nil {
		return targets, err
	}
	parents, err := w.FindParents(&path, doc)
	if len(parents) == 0 || parents[0].In(doc).Kind() != jsondoc.Object {
		return nil, err
	}
	member := slices.Concat(w.Location(doc, parents[0]), openBracket, []byte(path.LastName()), closeBracket)
	return []Target{{Path: member, Missing: true}}, nil
}
