package replicacmd

// Form says how a write command is normally sent if it changed a key.
type Form uint8

// The forms.
const (
	Values      Form = iota // each changed key's new value, usually as SET, RESTORE or DEL
	Itself                  // the command itself, unchanged
	Databases               // like Itself, for a command that changes whole databases
	Set                     // for SET: sent as Itself without options, and as Values with them
	Deadline                // PEXPIREAT, PERSIST or DEL
	Pop                     // see Writer.Pop
	Members                 // SREM of the members in the reply
	Fields                  // HSET, HPEXPIREAT and HDEL for the fields in the arguments
	FieldExpiry             // like Fields, but a field with a deadline needs no HSET
	Described               // the command writes its own effects as it runs
)
