package sketch

import "duva/cache/module"

// Error is the text of an error reply, including its code. A few of RedisBloom's errors have no code, and keep that
// form because programs compare them.
type Error string

// ErrTooLarge is the reply for a value that would exceed module.MaxBytes.
const ErrTooLarge Error = "ERR the sketch would be larger than 512 MiB; make it smaller, or use several keys"

// Failed appends err to the reply unless it is empty, and reports whether it did.
func Failed(c *module.Call, err Error) bool {
	if err != "" {
		c.Reply.Error(string(err))
	}
	return err != ""
}

// maxWork limits a command to between 10 seconds and a minute. A logged write or a script can't be interrupted, and
// takes that time again on each replica and at each replay. The work grows with the product of a sketch's parameters
// and the number of arguments, so a short command could otherwise run for hours.
const maxWork = 2e9

const errTooSlow Error = "ERR the command would take too long for a sketch with these parameters; " +
	"pass fewer items or keys at once"

// Begin is called before the given work. If it returns false, the command must return without adding to the reply. It
// has then been refused, or will be run again in time slices.
func Begin(c *module.Call, work int64) bool {
	if work > maxWork {
		return !Failed(c, errTooSlow)
	}
	return work <= LongWork || !c.TakesLong()
}

// Existing returns the value of a key. If the key is missing or holds another type, it replies with an error.
func Existing(c *module.Call, key int, t *module.Type, missing Error) (v module.Value, ok bool) {
	if v, ok = c.Open(key, t); ok && !v.Exists() {
		return nil, !Failed(c, missing)
	}
	return v, ok
}

// Create runs a command that creates its key as a header followed by zeros. If the key exists with any type, the reply
// is the given error.
func Create(c *module.Call, t *module.Type, header []byte, length int, exists Error) {
	v, ok := c.Find(0, t)
	if !ok || v.Exists() {
		Failed(c, exists)
		return
	}
	v.Extend(length)
	module.WriteAt(v, header, 0)
	c.Reply.OK()
}

// CreateGrowth returns the bytes that Create will add.
func CreateGrowth(c *module.Call, t *module.Type, length int) int {
	if v, ok := c.Find(0, t); !ok || v.Exists() {
		return 0
	}
	return length
}

// Store replaces a value with b, which may be shorter only if the value may end in unused bytes. A short value is
// overwritten in place, which saves an allocation but cannot pause.
func Store(v module.Value, b []byte) {
	const maxOverwrite = 256 << 10
	if length := v.Len(); length < len(b) || length > min(4*len(b), maxOverwrite) {
		v.Set(b)
	} else {
		module.WriteAt(v, b, 0)
	}
}

// HashWork returns the work of hashing an item once, and using the result to access a value.
func HashWork(item []byte) int { return 1 + len(item)/(2*BytesPerWork) }

// HashWorkOf returns the total HashWork of every step-th argument.
func HashWorkOf(args [][]byte, step int) (work int64) {
	for i := 0; i < len(args); i += step {
		work += int64(HashWork(args[i]))
	}
	return work
}

// Field appends a name and a number to the map that describes a value.
func Field[N int | int64 | uint32 | uint64](c *module.Call, name string, n N) {
	c.Reply.Simple(name)
	c.Reply.Int(int64(n))
}
