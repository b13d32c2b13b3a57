package cache

import (
	"strings"

	"duva/cache/module"
	"duva/resp"
)

// Error replies, in Redis's words.
const (
	ErrSyntax        = module.ErrSyntax
	errWrongType     = module.ErrWrongType
	ErrNotInteger    = module.ErrNotInteger
	errNotPositive   = "ERR value is out of range, must be positive"
	errNotFloat      = "ERR value is not a valid float"
	errNotFinite     = "ERR increment would produce NaN or Infinity"
	errInfinity      = "ERR value is NaN or Infinity"
	errHashInteger   = "ERR hash value is not an integer"
	errHashFloat     = "ERR hash value is not a float"
	errOverflow      = "ERR increment or decrement would overflow"
	errDecrOverflow  = "ERR decrement would overflow"
	errNotInt32      = "ERR value is out of range, value must between -2147483648 and 2147483647"
	errOutOfRange    = "ERR value is out of range"
	errCount         = "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807"
	errNumKeys       = "ERR numkeys should be greater than 0"
	errFewKeys       = "ERR Number of keys can't be greater than number of args"
	errLimit         = "ERR LIMIT can't be negative"
	errOffset        = "ERR offset is out of range"
	errTooLong       = "ERR string exceeds maximum allowed size (proto-max-bulk-len)"
	errNoKey         = module.ErrNoKey
	errSameObject    = "ERR source and destination objects are the same"
	errDatabase      = "ERR DB index is out of range"
	errFirstDatabase = "ERR invalid first DB index"
	errOtherDatabase = "ERR invalid second DB index"
	errCursor        = "ERR invalid cursor"
	errCrowded       = "ERR too many keys have nearly the same hash as this new one" // Redis has no such limit
	errNXAndOthers   = "ERR NX and XX, GT or LT options at the same time are not compatible"
	errGTAndLT       = "ERR GT and LT options at the same time are not compatible"
	errNoLFU         = "ERR An LFU maxmemory policy is not selected, access frequency not tracked. " +
		"Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust."
	errLFU = "ERR An LFU maxmemory policy is selected, idle time not tracked. " +
		"Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust."
	errLHD = "ERR An LHD maxmemory policy is selected, idle time not tracked. " +
		"It measures the age of a key in requests; select an LRU policy to track its idle time."
	errUnit       = "ERR unsupported unit provided. please use M, KM, FT, MI"
	errBadCommand = "ERR Invalid command specified"
	errNoKeys     = "ERR The command has no key arguments"
	errBadArity   = "ERR Invalid number of arguments specified for command"

	errBadArguments = "ERR Invalid arguments specified for command"
)

// shownBytes limits how much of a name an error shows, and how much of all arguments together.
const shownBytes = 128

// Resolve returns the command or subcommand that args call. If there is none, or if the number of arguments is
// wrong, it appends the error to r and returns nil.
func (t *Table) Resolve(args [][]byte, r *resp.Reply) *Command {
	c := t.Lookup(args[0])
	if c == nil {
		AppendUnknownCommand(r, args)
		return nil
	}
	if c.Sub != nil && len(args) > 1 {
		container := c
		if c = container.Subcommand(args[1]); c == nil {
			AppendUnknownSubcommand(r, container, args[1])
			return nil
		}
	}
	if !c.AllowsArity(len(args)) {
		AppendWrongArity(r, c)
		return nil
	}
	return c
}

// AppendUnknownCommand appends the error for a command that does not exist. It shows the beginning of the
// arguments.
func AppendUnknownCommand(r *resp.Reply, args [][]byte) {
	var b strings.Builder
	b.WriteString("ERR unknown command '")
	b.Write(shown(args[0], shownBytes))
	b.WriteByte('\'')
	if len(args) > 1 {
		b.WriteString(", with args beginning with: ")
	}
	for i, n := 1, 0; i < len(args) && n < shownBytes; i++ {
		arg := shown(args[i], shownBytes-n)
		b.WriteByte('\'')
		b.Write(arg)
		b.WriteString("' ")
		n += len(arg) + 3
	}
	r.Error(b.String())
}

// AppendUnknownSubcommand appends the error for a subcommand that the container does not have.
func AppendUnknownSubcommand(r *resp.Reply, container *Command, name []byte) {
	r.Error("ERR unknown subcommand '" + string(shown(name, shownBytes)) + "'. Try " +
		strings.ToUpper(container.Name) + " HELP.")
}

// AppendWrongArity appends the error for a wrong number of arguments.
func AppendWrongArity(r *resp.Reply, c *Command) {
	r.Error("ERR wrong number of arguments for '" + c.Name + "' command")
}

// AppendHelp appends the reply to the HELP subcommand of a container. In lines, each subcommand is followed by its
// explanation, which is indented by four blanks.
func AppendHelp(r *resp.Reply, container string, lines ...string) {
	module.AppendHelp(r, container, lines...)
}

// AppendContainerHelp appends the reply to the HELP subcommand, made from the rows of the subcommands.
func AppendContainerHelp(r *resp.Reply, c *Command) {
	var lines []string
	for _, sub := range c.Sub {
		name := strings.ToUpper(sub.Name[len(c.Name)+1:])
		if name == "HELP" {
			continue
		}
		if usage := sub.Usage(); usage != "" {
			name += " " + usage
		}
		lines = append(lines, name, "    "+sub.Summary)
	}
	AppendHelp(r, strings.ToUpper(c.Name), lines...)
}

func appendExpireError(c *Call) {
	c.Reply.Error("ERR invalid expire time in '" + c.Cmd.Name + "' command")
}

// shown returns the part of b that an error shows: at most limit bytes, and nothing from the first zero byte on.
func shown(b []byte, limit int) []byte { return untilZero(b[:min(len(b), limit)]) }
