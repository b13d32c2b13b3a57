package cache

import (
	"strconv"

	"duva/resp"
)

// Verdict is a decision about a call that was made before the call runs.
//
// In a cluster all replicas of a shard must run a committed call alike, whatever memory each of them has. So a call is
// judged before it is proposed, and no longer when it runs.
type Verdict uint8

const (
	Unjudged Verdict = iota // Run judges the call
	Accepted                // Run executes the call in any case

	// With the following verdicts Run replies with an error and changes nothing.

	NoMemory  // no memory is left: see Space.Judge
	Crowded   // a page has no room for the key: see Space.Judge
	DiskFull  // the log cannot be written
	TooLong   // the command is longer than MaxReplicated
	Uncertain // the command may be executed later, or may have been
	Down      // the shard cannot be reached, and the command has not been executed
	Unloaded  // a key cannot be loaded from its origin
	Backlog   // an origin has not received the writes of other clients yet, and there is no room for further ones
	Touched   // a key that the client watches has changed, so EXEC runs nothing
	NoLeader  // Down in a replicated server, whose clients know no slots
	Lasting   // the call gives deadlines to fields or writes the value of a module, which the origin of its key cannot have

	NoReplicas // see Space.SetFenced
	Outgrown   // see Call.Bound
)

// MaxReplicated is the length of the longest command that a log accepts, in bytes.
const MaxReplicated = 64 << 20

var verdictTexts = [...]string{
	NoMemory:  ErrMemory,
	Crowded:   errCrowded,
	DiskFull:  "MISCONF Errors writing to the AOF file: No space left on device",
	Uncertain: "UNKNOWN the outcome of this write is not known",
	Down:      "CLUSTERDOWN Hash slot not served",
	NoLeader:  "CLUSTERDOWN there is no leader, so the command has not run: a majority of the nodes must run and reach each other; if they are lost, see recover.md",
	Unloaded:  "ORIGIN a key cannot be loaded at the moment",
	Backlog:   "ORIGIN too many writes wait for the origin, which is slow or down: see ORIGIN LIST",
	Lasting:   "ORIGIN refused: " + RefusedFieldDeadlines,
	Touched:   "EXECABORT a watched key has changed",

	NoReplicas: "NOREPLICAS Not enough good replicas to write.",
}

// Fault returns the error for a call that is not executed.
func (v Verdict) Fault(c *Call) string {
	if v == TooLong {
		return "ERR command of " + strconv.Itoa(resp.CommandLen(c.Args)) + " bytes is larger than " +
			strconv.Itoa(MaxReplicated) + ", the most that is replicated"
	}
	if v == Outgrown {
		bound, _ := c.budget()
		return "OOM command not allowed: " + bound.Exceeded()
	}
	if v == Unloaded && c.Sent != nil {
		return c.Sent.Fault
	}
	if v == Lasting && c.Cmd.dataType != nil {
		text := "ORIGIN refused: a key can have " + c.Cmd.TypeNoun() + " only if its origin is a Redis server"
		if c.Cmd.Group == "json" {
			text += "; write JSON text with SET"
		}
		return text
	}
	return verdictTexts[v]
}

// RefusedFieldDeadlines is the reason for the verdict Lasting.
const RefusedFieldDeadlines = "fields of a hash can have deadlines only if its origin is a Redis server"

// lasting asks the Origins of a call's key. The call of a script is not judged so, because replicas may have other origins.
func (s *Space) lasting(c *Call) bool {
	if len(c.Keys) == 0 || c.DB != 0 || c.Marks&Scripted != 0 {
		return false
	}
	origins := s.store(&c.Keys[0]).origins
	return origins != nil && origins.Lasting(c)
}

// Judge decides whether there is memory for a call. There are three reasons to refuse it: SetRefusing is in force for an
// owner of the keys, such an owner has reached a ceiling (see store_limits.go), or there is no room for one of
// the keys in its page. Judge also gives the verdicts Lasting and NoReplicas.
func (s *Space) Judge(c *Call) Verdict {
	if s.fences(c) {
		return NoReplicas
	}
	if c.Cmd.Level != 0 && s.HasOrigins() && c.Cmd.Flags&Write != 0 && s.lasting(c) {
		return Lasting
	}
	needs := c.Cmd.Flags&DenyOOM != 0
	if !needs && !c.Cmd.Renames {
		return Accepted
	}
	for i := range c.Keys {
		switch st := s.store(&c.Keys[i]); {
		case needs && (st.refusing && c.Marks&Unlimited == 0 || st.atCeiling()):
			return NoMemory
		case st.deep && !s.admits(c.DB, &c.Keys[i], len(c.Keys)):
			return Crowded
		}
	}
	return Accepted
}

// SetFenced sets whether the writes of clients get the verdict NoReplicas. The view must have all shards.
func (s *Space) SetFenced(on bool) {
	for _, st := range s.stores {
		st.fenced = on
	}
}

// fences reports whether SetFenced refuses a call. The commands that the node issues itself have no group. A script is
// judged as a whole, because all replicas must run it alike.
func (s *Space) fences(c *Call) bool {
	return c.Cmd.Flags&Write != 0 && s.stores[0].fenced && c.Cmd.Group != "" && c.Marks&(Scripted|Loaded) == 0
}
