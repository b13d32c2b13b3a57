package origin

import (
	"bytes"
	"slices"
	"strconv"
)

// FieldsOf returns the hash fields that a command sets or deletes. args includes the command's name. ok is false if the
// command may change the value in some other way.
func FieldsOf(command string, args [][]byte) (fields [][]byte, ok bool) {
	switch command {
	case "hset", "hmset", "hsetnx", "hincrby", "hincrbyfloat":
		for i := 2; i < len(args); i += 2 {
			fields = append(fields, slices.Clone(args[i]))
		}
	case "hdel":
		for _, field := range args[2:] {
			fields = append(fields, slices.Clone(field))
		}
	case "hsetex", "hgetdel":
		_, list := cutFields(command, args)
		for i := 0; i < len(list); i += fieldWidth(command) {
			fields = append(fields, slices.Clone(list[i]))
		}
	case "hpersist", "hgetex", "expire", "pexpire", "expireat", "pexpireat", "persist", "getex":
	default:
		return nil, false
	}
	return fields, true
}

// ReadsFields reports whether a command depends on the old values of the fields that it changes.
func ReadsFields(command string, args [][]byte) bool {
	if command == "hsetex" {
		options, _ := cutFields(command, args)
		return slices.ContainsFunc(options, func(o []byte) bool { return isWord(o, "fnx", "fxx") })
	}
	return command == "hincrby" || command == "hincrbyfloat" || command == "hsetnx" || command == "hgetdel"
}

// DeletesFields reports whether a command changes a hash only by deleting some of its fields.
func DeletesFields(command string) bool { return command == "hdel" || command == "hgetdel" }

// ExpiresFields reports whether a command sets TTLs on hash fields. A table can't support those: once a field expired,
// the next write would set its column to NULL.
func ExpiresFields(command string, args [][]byte) bool {
	switch command {
	case "hexpire", "hpexpire", "hexpireat", "hpexpireat":
		return true
	case "hsetex", "hgetex":
		options, _ := cutFields(command, args)
		return slices.ContainsFunc(options, func(o []byte) bool { return isWord(o, "ex", "px", "exat", "pxat") })
	}
	return false
}

// fieldWidth returns the number of arguments per field after the FIELDS keyword.
func fieldWidth(command string) int {
	if command == "hsetex" {
		return 2
	}
	return 1
}

// cutFields splits the arguments after the key into the options and the list that follows "FIELDS count". Both are
// empty if the arguments are invalid.
func cutFields(command string, args [][]byte) (options, list [][]byte) {
	args = args[2:]
	at := slices.IndexFunc(args, func(arg []byte) bool { return isWord(arg, "fields") })
	if at < 0 || at+1 == len(args) {
		return nil, nil
	}
	list = args[at+2:]
	n, err := strconv.Atoi(string(args[at+1]))
	if err != nil || n < 0 || n > len(list)/fieldWidth(command) {
		return nil, nil
	}
	n *= fieldWidth(command)
	return slices.Concat(args[:at], list[n:]), list[:n]
}

func isWord(arg []byte, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return bytes.EqualFold(arg, []byte(word)) })
}
