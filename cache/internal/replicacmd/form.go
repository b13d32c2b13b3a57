package replicacmd

// Form says how a write is sent if it has changed a key.
type Form uint8

// The forms.
const (
	Values      Form = iota // SET, RESTORE or DEL for each changed key
	Itself                  // the command as it is
	Databases               // the same for a command that changes whole databases
	Set                     // Itself without options, otherwise Values
	Deadline                // PEXPIREAT, PERSIST or DEL
	Pop                     // see Writer.Pop
	Members                 // SREM of the members in the reply
	Fields                  // HSET, HPEXPIREAT and HDEL for the fields that it names
	FieldExpiry             // the same, but a field with a deadline needs no HSET
	Described               // the command writes its effects while it runs
)
