package cache

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"

	"duva/resp"
)

// A value can be longer than the longest command that the server accepts, because it may have been built by many
// commands or come from an RDB file. The command that creates such a value is sent in parts, which are staged in a hash
// in the same slot:
//
//	HSET {7}duva:parts:1f0c 0 <the first bytes of the command>
//	PEXPIRE {7}duva:parts:1f0c 3600000
//	HSET {7}duva:parts:1f0c 1 <the next bytes>
//	PEXPIRE {7}duva:parts:1f0c 3600000
//	RESTORE-PARTS key {7}duva:parts:1f0c 2
//
// The hash's name includes a digest of the command, so each step can be retried. Only the last step changes the key. If
// that step never arrives, the hash expires.

const (
	// A part is smaller than three times commandPartBytes, which is below the minimum proto-max-bulk-len.
	commandPartBytes = 256 << 10
	partsTTL         = "3600000" // TTL of the staging hash, in milliseconds
)

// RestoreParts is the last command in the sequence that InParts returns. It does not exist in Redis.
var RestoreParts = Command{
	Name: "restore-parts", Syntax: "key parts:key count:integer", Level: 4,
	Flags: Write | Admin | NoScript, Categories: CategoryKeyspace | CategoryDangerous,
	KeyAccess: "RW update|RW access delete", Run: runRestoreParts, Traits: FollowsLinks | AddsLinks,
	Group: "generic", Since: "7.4.0", Complexity: "O(N) where N is the length of the value",
	Summary: "Writes a value that is too long for one command, from the parts that an import or a restore has put into a hash",
}

// partable holds the commands that can be sent in parts.
var partable = NewTable(slices.DeleteFunc(slices.Clone(Commands), func(c Command) bool {
	return !c.hasPrivate(loadsDump)
}))

// Partable reports whether InParts can split the command in args.
func Partable(args [][]byte) bool {
	cmd := partable.Find(args)
	return cmd != nil && cmd.AllowsArity(len(args))
}

// InParts splits a long command, which must be Partable, into short commands that together have the same effect. Their
// keys are in the same slot as the original key. Only the last command changes that key, and it fails if any part is
// missing. The commands alias args.
func InParts(args [][]byte) (commands [][][]byte) { return new(Layout).InParts(args) }

// InParts is like the package-level InParts, but uses this layout's slots.
func (l *Layout) InParts(args [][]byte) (commands [][][]byte) {
	parts, digest := partsOf(args), sha256.New()
	for _, part := range parts {
		digest.Write(part)
	}
	name := []byte(l.TagFor(l.Slot(args[1])) + "duva:parts:" + hex.EncodeToString(digest.Sum(nil)[:16]))
	for i, part := range parts {
		commands = append(commands,
			[][]byte{[]byte("HSET"), name, []byte(strconv.Itoa(i)), part},
			[][]byte{[]byte("PEXPIRE"), name, []byte(partsTTL)})
	}
	return append(commands, [][]byte{[]byte("RESTORE-PARTS"), args[1], name, []byte(strconv.Itoa(len(parts)))})
}

// partsOf encodes a command as resp.AppendCommand does, and returns it in parts. Long arguments are not copied.
func partsOf(args [][]byte) (parts [][]byte) {
	short := []byte("*" + strconv.Itoa(len(args)) + "\r\n")
	for _, arg := range args {
		short = append(short, "$"+strconv.Itoa(len(arg))+"\r\n"...)
		if len(arg) >= commandPartBytes {
			parts, short = slices.AppendSeq(append(parts, short), slices.Chunk(arg, commandPartBytes)), nil
		} else if short = append(short, arg...); len(short) >= commandPartBytes {
			parts, short = append(parts, short), nil
		}
		short = append(short, "\r\n"...)
	}
	return append(parts, short)
}

// runRestoreParts runs the command stored in the parts, and deletes them. It needs no extra memory budget, because the
// value replaces the parts.
func runRestoreParts(s *Space, c *Call) {
	count, ok := parseInteger(c, c.Args[3])
	if !ok {
		return
	}
	v, ok := s.openRead(c, &c.Keys[1], KindHash)
	if !ok {
		return
	}
	var parts [][]byte
	for i := range min(count, int64(v.Len())) {
		if part, _, found := getField(&v, strconv.AppendInt(nil, i, 10), c.Now); found {
			if _, integer := ParseInt(part); integer {
				part = bytes.Clone(part) // the next getField may overwrite the digits
			}
			parts = append(parts, part)
		}
	}
	if int64(len(parts)) != count || count == 0 {
		s.delete(c, &c.Keys[1])
		c.Reply.Error("ERR parts of the value are missing: they could not be written, or were evicted")
		return
	}
	joined := bytes.Join(parts, nil)
	args, rest, ok := resp.CutCommand(nil, joined)
	if !ok || len(rest) > 0 || !Partable(args) || !bytes.Equal(args[1], c.Args[1]) {
		c.Reply.Error("ERR the parts are not a command that creates this key")
		return
	}
	for i, arg := range args {
		if len(arg) >= resp.OwnedBytes && len(arg) < len(joined)-len(joined)/16 {
			args[i] = bytes.Clone(arg) // the cache retains arg, which must not pin the rest of joined
		}
	}
	s.delete(c, &c.Keys[1])
	inner := *c
	inner.Cmd, inner.Args, inner.Keys = partable.Find(args), args, c.Keys[:1]
	inner.stops = false // the command can't be restarted to run in slices, because the parts are gone
	inner.Cmd.Run(s, &inner)
}
