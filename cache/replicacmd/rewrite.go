package replicacmd

import (
	"bytes"
	"slices"

	"duva/cache/module"
	"duva/resp"
)

// The functions in this file take the arguments of commands that have already succeeded, so they don't validate them.

// Pop writes a blocking or multi-key pop command as a plain pop from the key that it changed.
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

// popMany handles the arguments "numkeys key ... LEFT|RIGHT|MIN|MAX [COUNT count]".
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

// RemoveMembers writes the SREM for an SPOP reply, which is a single member or an aggregate of members.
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

// NamedFields returns the hash fields in a command whose form is Fields or FieldExpiry. Every step-th element of fields
// is a field name.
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

// SetField writes commands that set a field's value and, unless it is 0, its deadline.
func (w *Writer) SetField(key, field, value []byte, deadline int64) {
	w.Begin("HSET", 3).Bytes(key, field, value)
	if deadline != 0 {
		w.ExpireField(key, field, deadline)
	}
}

// guardedExpiry wraps HPEXPIREAT in a script, for replicas that may not support it. A bare unknown command would make
// them discard the whole transaction. We can't simply omit it, because the handshake doesn't distinguish Redis 7.4,
// which supports it, from 7.0.
const guardedExpiry = "redis.pcall('HPEXPIREAT',KEYS[1],ARGV[1],'FIELDS',1,ARGV[2])"

// ExpireField writes a command that sets a field's deadline.
func (w *Writer) ExpireField(key, field []byte, deadline int64) {
	if w.Sink.UseFieldTTLs() {
		w.Begin("EVAL", 5).Word(guardedExpiry).Int(1).Bytes(key).Int(deadline).Bytes(field)
		return
	}
	w.Begin("HPEXPIREAT", 5).Bytes(key).Int(deadline).Word("FIELDS").Int(1).Bytes(field)
}

// Expire writes a command that sets a key's deadline, or removes it if deadline is 0.
func (w *Writer) Expire(key []byte, deadline int64) {
	if deadline == 0 {
		w.Begin("PERSIST", 1).Bytes(key)
	} else {
		w.Begin("PEXPIREAT", 2).Bytes(key).Int(deadline)
	}
}
