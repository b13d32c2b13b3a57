package origin

import "slices"

// FieldsOf returns the fields of a hash that a command sets or deletes. args are those of the command, with its name first. ok is false
// if the command may change the value in another way.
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
	case "expire", "pexpire", "expireat", "pexpireat":
	default:
		return nil, false
	}
	return fields, true
}
