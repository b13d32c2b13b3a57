package replicacmd

import (
	"bytes"
	"slices"

	"duva/cache/internal/module"
	"duva/resp"
)

// The functions of this file take the arguments of commands that have succeeded, so they check nothing.

// Pop writes a command that may block, or may choose among keys, as a plain pop from the key that it has changed.
func (w *Writer) Pop(name string, args [][]byte, key []byte) {
	switch name {
	case "blmove", "brpoplpush":
		w.Begin(name[1:], len(args)-2).Bytes(args[1 : len(args)-1]...)
	case "blmpop", "bzmpop":
		w.popMany(args[2:], key)
	case "lmpop", "zmpop":
		w.popMany(args[1:], key)
	default:
		w.Begin(name[1:], 1).Bytes(key)
	}
}

// popMany takes the arguments "numkeys key ... end [COUNT count]".
func (w *Writer) popMany(args [][]byte, key []byte) {
	keys, _ := resp.ParseInt(args[0])
	options, name := args[1+keys:], "zpopmax"
	switch end := options[0]; {
	case module.Is(end, "left"):
		name = "lpop"
	case module.Is(end, "right"):
		name = "rpop"
	case module.Is(end, "min"):
		name = "zpopmin"
	}
	count := options[min(2, len(options)):]
	w.Begin(name, 1+len(count)).Bytes(key).Bytes(count...)
}

// RemoveMembers writes the SREM for a reply of SPOP, which is one member or an aggregate of them.
func (w *Writer) RemoveMembers(key, reply []byte) {
	count := int64(1)
	if reply[0] != '$' {
		header, members, _ := bytes.Cut(reply, []byte("\r\n"))
		count, _ = resp.ParseInt(header[1:])
		reply = members
	}
	w.Begin("SREM", 1+int(count)).Bytes(key)
	w.buf = append(w.buf, reply...)
}

// NamedFields returns the fields of a command of the form Fields or FieldExpiry. They are step arguments apart.
func NamedFields(name string, args [][]byte) (fields [][]byte, step int) {
	step = 1
	switch name {
	case "hdel":
		return args[2:], step
	case "hincrby", "hincrbyfloat", "hsetnx":
		return args[2:3], step
	case "hsetex":
		step = 2
	}
	args = args[2:]
	args = args[slices.IndexFunc(args, func(arg []byte) bool { return module.Is(arg, "fields") }):]
	count, _ := resp.ParseInt(args[1])
	return args[2:][:int(count)*step], step
}

// SetField writes the value of a field and its deadline, which may be 0.
func (w *Writer) SetField(key, field, value []byte, deadline int64) {
	w.Begin("HSET", 3).Bytes(key, field, value)
	if deadline != 0 {
		w.ExpireField(key, field, deadline)
	}
}

// guardedExpiry is HPEXPIREAT for replicas that may not know it. A plain unknown command would make them discard its
// whole transaction. It cannot just be left out, because the handshake of Redis 7.4, which knows it, is that of 7.0.
const guardedExpiry = "redis.pcall('HPEXPIREAT',KEYS[1],ARGV[1],'FIELDS',1,ARGV[2])"

// ExpireField writes the deadline of a field.
func (w *Writer) ExpireField(key, field []byte, deadline int64) {
	if w.Sink.UseFieldTTLs() {
		w.Begin("EVAL", 5).Word(guardedExpiry).Int(1).Bytes(key).Int(deadline).Bytes(field)
		return
	}
	w.Begin("HPEXPIREAT", 5).Bytes(key).Int(deadline).Word("FIELDS").Int(1).Bytes(field)
}

// Expire writes the deadline of a key; 0 removes it.
func (w *Writer) Expire(key []byte, deadline int64) {
	if deadline == 0 {
		w.Begin("PERSIST", 1).Bytes(key)
	} else {
		w.Begin("PEXPIREAT", 2).Bytes(key).Int(deadline)
	}
}
