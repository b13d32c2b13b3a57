package importer

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/resp"
)

// Redis logs a JSON write as its client sent it. It resolves all of the command's paths first, and then changes one
// location after the other, although an earlier change may have moved or removed the value there. This server changes
// the values that a path has matched, and each triple of JSON.MSET sees the earlier ones. Where that can make a
// difference, a Replay follows Redis step by step, and an import copies the key again.
//
// Source: RedisJSON's redis_json/src/commands.rs.

// withoutFormat removes the arguments of a JSON write that don't affect the document and that this server rejects.
func withoutFormat(name string, args [][]byte) [][]byte {
	switch name {
	case "json.set", "json.merge":
		for i := 4; i+1 < len(args); i++ {
			if cache.Is(args[i], "format") && isAny(args[i+1], "json", "string") {
				return withoutFormat(name, slices.Concat(args[:i], args[i+2:]))
			}
		}
	case "json.arrpop":
		if len(args) > 3 && cache.Is(args[2], "format") {
			args = slices.Concat(args[:2], args[4:])
		}
		return args[:min(len(args), 4)]
	case "json.del", "json.forget":
		return args[:min(len(args), 3)]
	}
	return args
}

// intricatePath matches at least the paths that have a descent, a list of selectors, or an index below -1. Their
// effect depends on the version of the source, and on the feature level of this server's cluster.
var intricatePath = regexp.MustCompile(`\.\.|,|\[\s*-(?:[^1]|1\d)`)

// unsureDocuments returns the keys in which a command may have another effect here than in the source.
func unsureDocuments(name string, args [][]byte) (keys [][]byte) {
	switch {
	case name == "json.mset":
		seen := map[string]bool{}
		for i := 1; i+2 < len(args); i += 3 {
			if seen[string(args[i])] || intricatePath.Match(args[i+1]) {
				keys = append(keys, args[i])
			}
			seen[string(args[i])] = true
		}
	case strings.HasPrefix(name, "json.") && len(args) > 2:
		hasPath := name != "json.strappend" || len(args) > 3
		if args = withoutFormat(name, args); hasPath && len(args) > 2 && intricatePath.Match(args[2]) {
			return args[1:2]
		}
	}
	return keys
}

// deepPath matches only paths with several steps. Deleting their matches cannot empty a document.
var deepPath = regexp.MustCompile(`^\$?\.?[\w-]+[.\[]`)

// deletesPart reports whether a command is JSON.DEL or JSON.FORGET with a path other than the root.
func deletesPart(name string, args [][]byte) bool {
	return (name == "json.del" || name == "json.forget") && len(args) > 2 && !isRoot(args[2])
}

// recopyDocuments sets aside the documents that a command may leave different here than in the source.
func (p *Plan) recopyDocuments(name string, args [][]byte) error {
	keys := unsureDocuments(name, args)
	if p.BeforeRedis8 && deletesPart(name, args) && !deepPath.Match(args[2]) {
		keys = args[1:2]
	}
	for _, key := range keys {
		if err := p.putAside(Key{p.db, string(key)}, untilRecopied); err != nil {
			return err
		}
	}
	return nil
}

// ask runs a command that has the right form.
func (r *Replay) ask(db int, args [][]byte) resp.Value {
	return r.do(db, r.table.Find(args), args, beforeDeadlines)
}

// targets resolves a path in a key's document. ok is false if the key has none, or the path is not valid.
func (r *Replay) targets(db int, key, path []byte) (_ []cache.JSONTarget, ok bool) {
	doc := r.ask(db, command("JSON.GET", key))
	if doc.Err() != "" || len(doc.Text) == 0 {
		return nil, false
	}
	targets, err := cache.JSONTargets(doc.Text, path)
	return targets, err == nil
}

// stepsOf returns the commands that have the effect of a JSON write in Redis, or nil if its equivalent has that effect.
// Like Redis, the caller must ignore a step that fails because its location is gone.
func (r *Replay) stepsOf(db int, name string, args [][]byte) (steps [][][]byte) {
	if args = withoutFormat(name, args); !cache.JSONDiffersInRedis(name, args) {
		return nil
	}
	switch {
	case name == "json.mset" && len(args)%3 == 1:
		return r.stepsOfMSet(db, args)
	case name == "json.mset", !r.table.Find(args).AllowsArity(len(args)):
		return nil
	}
	targets, _ := r.targets(db, args[1], args[2])
	targets = slices.DeleteFunc(targets, func(t cache.JSONTarget) bool { return !t.IsArray && name != "json.merge" })
	if len(outermost(targets)) == len(targets) {
		return nil
	}
	for _, t := range targets {
		steps = append(steps, slices.Concat(args[:2], [][]byte{t.Path}, args[3:]))
	}
	return steps
}

// stepsOfMSet is stepsOf for JSON.MSET.
func (r *Replay) stepsOfMSet(db int, args [][]byte) [][][]byte {
	steps := [][][]byte{}
	for triple := range slices.Chunk(args[1:], 3) {
		key, path, value := triple[0], triple[1], triple[2]
		if isRoot(path) {
			steps = append(steps, command("JSON.SET", triple...))
			continue
		}
		targets, ok := r.targets(db, key, path)
		if !ok {
			return nil
		}
		for _, t := range outermost(targets) {
			condition := "XX"
			if t.Missing {
				condition = "NX"
			}
			steps = append(steps, command("JSON.SET", key, t.Path, value, []byte(condition)))
		}
	}
	return steps
}

func isRoot(path []byte) bool { return string(path) == "$" || string(path) == "." }

// outermost returns the targets that are not inside or equal to another one.
func outermost(targets []cache.JSONTarget) (outer []cache.JSONTarget) {
	byPath := func(a, b cache.JSONTarget) int { return bytes.Compare(a.Path, b.Path) }
	for _, t := range slices.SortedFunc(slices.Values(targets), byPath) {
		if len(outer) == 0 || !bytes.HasPrefix(t.Path, outer[len(outer)-1].Path) {
			outer = append(outer, t)
		}
	}
	return outer
}

// runSteps runs the result of stepsOf for the command args.
func (r *Replay) runSteps(db int, args [][]byte, steps [][][]byte) error {
	for _, step := range steps {
		isMerge := cache.Is(step[0], "json.merge") // it would add a member that an earlier step has removed
		if isMerge && len(r.ask(db, command("JSON.TYPE", step[1], step[2])).List) == 0 {
			continue
		}
		if errMsg := r.ask(db, step).Err(); errMsg != "" && !strings.HasSuffix(errMsg, "index out of range") {
			return errNoEquivalent(args, errMsg)
		}
	}
	return nil
}

// emptied is a document whose last member or element JSON.DEL has removed. This server then deletes the key, as Redis 8
// does, but RedisJSON 2.8.3 keeps it. A file doesn't say which version wrote it, so a Replay brings the key back if the
// next command for it proves that it still existed.
type emptied struct {
	text     string // {} or []
	deadline int64  // negative if there is none
}

// maxEmptied limits how many emptied documents a Replay remembers. A write to any other one is refused.
const maxEmptied = 1 << 20

// runJSONDel runs JSON.DEL or JSON.FORGET with a path, and remembers the document if that empties it.
func (r *Replay) runJSONDel(db int, args [][]byte) error {
	key := args[1]
	was := emptied{text: "{}", deadline: r.ask(db, command("PEXPIRETIME", key)).Int}
	if string(r.ask(db, command("JSON.TYPE", key)).Text) == "array" {
		was.text = "[]"
	}
	reply := r.ask(db, args)
	if reply.Err() != "" {
		return errNoEquivalent(args, reply.Err())
	}
	if reply.Int > 0 && r.ask(db, command("EXISTS", key)).Int == 0 && len(r.emptied) < maxEmptied {
		r.emptied[Key{db, string(key)}] = was
	}
	return nil
}

// reviveEmptied brings back an emptied document if Redis logs the command only for a key that exists.
func (r *Replay) reviveEmptied(db int, name string, args [][]byte) {
	if len(r.emptied) == 0 || len(args) < 2 {
		return
	}
	revive := func(key []byte, existed bool) {
		was, ok := r.emptied[Key{db, string(key)}]
		delete(r.emptied, Key{db, string(key)})
		if !ok || !existed || r.ask(db, command("JSON.SET", key, []byte("$"), []byte(was.text), []byte("NX"))).Null {
			return
		}
		if was.deadline > 0 {
			r.ask(db, command("PEXPIREAT", key, strconv.AppendInt(nil, was.deadline, 10)))
		}
	}
	switch name {
	case "json.mset":
		for i := 1; i+2 < len(args); i += 3 {
			revive(args[i], !isRoot(args[i+1]))
		}
	case "json.set", "json.merge":
		revive(args[1], len(args) > 3 && (!isRoot(args[2]) || len(args) > 4 && cache.Is(args[4], "xx")))
	case "pexpireat", "persist", "rename", "renamenx", "copy", "move":
		revive(args[1], true)
	default:
		revive(args[1], strings.HasPrefix(name, "json."))
	}
}

// runJSON runs a command if it is a JSON write that needs more than its equivalent, and reports whether it did.
func (r *Replay) runJSON(db int, name string, args [][]byte) (ran bool, err error) {
	r.reviveEmptied(db, name, args)
	if !strings.HasPrefix(name, "json.") {
		return false, nil
	}
	if steps := r.stepsOf(db, name, args); steps != nil {
		return true, r.runSteps(db, args, steps)
	}
	if deletesPart(name, args) {
		return true, r.runJSONDel(db, withoutFormat(name, args))
	}
	return false, nil
}
