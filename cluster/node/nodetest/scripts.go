package nodetest

import (
	"fmt"
	"strings"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/sliceutil"
)

// cacheTable has the commands that AsScript can translate.
var cacheTable = cache.NewTable(cache.Commands)

// AsScript returns an EVAL whose script runs a command and returns its reply unchanged. With declared, all keys are in KEYS. Otherwise
// only the first one is there, and the script finds the others elsewhere. AsScript returns nil if a script gives another reply.
func AsScript(args []string, declared bool) []string {
	raw := sliceutil.Bytes(args...)
	cmd := cacheTable.Lookup(raw[0])
	if cmd != nil && cmd.Sub != nil && len(args) > 1 {
		cmd = cmd.Subcommand(raw[1])
	}
	if cmd == nil || cmd.Run == nil || !cmd.AllowsArity(len(args)) || cmd.Flags&(cache.NoScript|cache.Blocking) != 0 {
		return nil
	}
	n, valid := cmd.CountKeys(raw)
	if !valid {
		return nil
	}
	if !declared || n == 0 || len(args) > 30 {
		eval := []string{"EVAL", "return redis.pcall(unpack(ARGV))", "0"}
		// A script that a log repeats has cursors of its own, which the client would pass to other commands, and sees only usual encodings.
		if cmd.Name == "scan" || cmd.Name == "object|encoding" {
			eval[0] = "EVAL_RO"
		}
		if n > 0 {
			eval = []string{"EVAL", eval[1], "1", args[cmd.KeyAt(raw, 0)]}
		}
		return append(eval, args...)
	}
	isKey := map[int]bool{}
	for i := range n {
		isKey[cmd.KeyAt(raw, i)] = true
	}
	var text strings.Builder
	fmt.Fprintf(&text, "return redis.pcall('%s'", args[0])
	var keys, others []string
	for i, a := range args[1:] {
		switch {
		case isKey[i+1]:
			keys = append(keys, a)
			fmt.Fprintf(&text, ", KEYS[%d]", len(keys))
		case i == 0 && cmd != cacheTable.Lookup(raw[0]): // a subcommand
			fmt.Fprintf(&text, ", '%s'", a)
		default:
			others = append(others, a)
			fmt.Fprintf(&text, ", ARGV[%d]", len(others))
		}
	}
	name := "EVAL"
	if cmd.Flags&(cache.Write|cache.MayReplicate) == 0 {
		name = "EVAL_RO"
	}
	eval := append([]string{name, text.String() + ")", fmt.Sprint(len(keys))}, keys...)
	return append(eval, others...)
}

// ByDigest returns the EVALSHA that runs the same script as an EVAL.
func ByDigest(eval []string) []string {
	name := strings.Replace(eval[0], "EVAL", "EVALSHA", 1)
	return append([]string{name, script.Digest([]byte(eval[1]))}, eval[2:]...)
}

// Exact reports whether a script returns the result of a command unchanged, whatever the values are. Scripts round numbers over 2^53.
func Exact(args []string) bool {
	switch args[0] {
	case "INCR", "DECR", "INCRBY", "DECRBY", "INCREX":
		return false
	}
	return true
}

// scripted returns a command as the script of a client that sends a part of its commands so, and the check of the reply.
func (w *World) scripted(cmd Command) (args []string, _ Command) {
	eval := AsScript(cmd.Args, w.oneIn(2))
	if eval == nil {
		return cmd.Args, cmd
	}
	if w.known[eval[1]] && w.oneIn(2) {
		return ByDigest(eval), cmd
	}
	judge := cmd.Judge
	cmd.Judge = func(r Reply) error {
		if string(r.Raw) != "+QUEUED\r\n" { // the server compiles the script at EXEC
			w.known[eval[1]] = true
		}
		return judge(r)
	}
	return eval, cmd
}
