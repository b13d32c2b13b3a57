package script

import (
	"bytes"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"duva/cache"
	"duva/cache/script/lua"
	"duva/resp"
)

// Script is a script with the facts that decide where it runs.
type Script struct {
	Text   []byte
	Digest string // SHA-1 of the text, by which clients call the script

	// Confined scripts use only the keys that their callers name, and run only the commands in Commands.
	Confined bool
	Commands []*cache.Command
	Writes   bool // one of these commands may write

	reads   bool // all its commands are known, and none of them writes; it need not be Confined
	flags   flags
	facts   facts
	sealed  atomic.Pointer[sealed] // see Logged
	program *lua.Script
	library *Library                                // nil: not a function
	forSent atomic.Pointer[[]byte]                  // see Sent
	rows    [6][forms]atomic.Pointer[cache.Command] // see Row

	name       []byte                 // of a function
	sealedName atomic.Pointer[sealed] // see LoggedWithoutSource
	source     atomic.Pointer[Source] // see ownSource

	hasRun    atomic.Bool
	suspected atomic.Int32 // the short runs that must follow until MayRunLong is false
	lastSteps atomic.Int32 // see Foresee

	entry atomic.Pointer[entry] // nil: the store has never had it
}

// Store has the scripts of a server. Any number of goroutines may use it.
type Store struct {
	Table  *cache.Table // of all commands of the server
	Logged atomic.Bool  // scripts that may write are in a log, which repeats them from their beginning to their end

	// Log writes a message of redis.log into the log of the server. The level is 0 for debugging to 3 for warnings. nil: messages are lost.
	Log func(level int, text string)

	// Rights parses Conditions.Rules. It must be set if a call can have them.
	Rights func(rules string) Rights

	// The following are optional. Engines use them in the middle of a script, several at the same time.
	Channels Channels

	// Bound returns the most memory that a script may take now, unless a log repeats it. nil or 0: any amount.
	// 1 means that no memory is left: see cache.Gain.
	Bound func(*cache.Space) cache.Mebibytes

	// Spare returns the cache.Call.Spare that goes with Bound. nil: the least.
	Spare func(*cache.Space) cache.Mebibytes

	// Grown gets the memory that a running script with a bound has taken, each time that it has taken some more
	// mebibytes. It may lower the limits of the store, and may be nil.
	Grown func(bytes int64)

	// InfoWords are the arguments of INFO that select a section, in lower case. nil: any word may be one.
	InfoWords []string

	// Reserved reports whether the messages of scripts on a channel are dropped. All replicas must agree. nil: never.
	Reserved func(channel []byte) bool

	// Receivers returns the number of subscribers of a message, which becomes the reply to a call. It may set the Count
	// of both instead. nil: a script that returns such a number needs a ChannelList.
	Receivers func(c *cache.Call, message *cache.Event) int64

	// Strayed is called for a script that uses other slots than that of its first key, so that a split of its shard
	// may break it. It may be nil.
	Strayed func(shard int, at cache.Millis)

	// StrayedKeys gets two keys of such a script, which are in different slots. It must copy them, and may be nil.
	StrayedKeys func(shard int, one, other []byte, at cache.Millis)

	Server func(args [][]byte, out *resp.Reply) (known bool)     // answers a command that describes the server
	Count  func(engine int, cmd *cache.Command, outcome Outcome) // gets each command of a script; each engine has a number of its own

	// CountError gets the first word of each error of a command that a script does not pass on. It may be nil.
	CountError func(code []byte)

	// Micros returns the time at which commands take effect, in microseconds. nil: TIME follows from the calls alone.
	Micros func() int64
	shown  shownTimes

	scouts sync.Pool // of engines: see Anchored

	added   atomic.Int64 // number of scripts that have been compiled
	engines atomic.Int64 // number of engines so far

	recent [64]atomic.Pointer[Script] // found without the mutex, which many processors would contend for

	functions atomic.Pointer[Libraries] // that clients can call

	mutex     sync.RWMutex
	byText    map[string]*entry
	byName    map[[sha1.Size]byte]*entry // by digest
	libraries map[string]*Library        // by text
	evicted   int64                      // see Evicted
	kept      pool                       // the scripts of SCRIPT LOAD
	passing   pool                       // the other scripts
	textLimit int64                      // see LimitTexts

	programs             programs
	programLimit         atomic.Int64 // see LimitPrograms
	libraryBytes         int          // of libraries
	callableLibraryBytes int          // the part that stayed when addLibrary last forgot the others

	bySum map[[sha256.Size]byte]*Library // the same as libraries, by Source.Sum

	loader struct { // of libraries
		sync.Mutex
		engine *Engine
	}

	runs runs
}

// Outcome is the end of a command of a script.
type Outcome uint8

const (
	Succeeded Outcome = iota
	Failed            // it has run and returned an error
	Refused           // it has not run
)

// NewStore returns an empty store.
func NewStore(table *cache.Table) *Store {
	s := &Store{Table: table}
	s.functions.Store(new(Libraries))
	s.Flush()
	return s
}

// Libraries returns the libraries whose functions clients can call.
func (s *Store) Libraries() *Libraries { return s.functions.Load() }

// SetLibraries replaces the libraries.
func (s *Store) SetLibraries(l *Libraries) { s.functions.Store(l) }

// Flush forgets all scripts.
func (s *Store) Flush() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.byText, s.byName, s.libraries = map[string]*entry{}, map[[sha1.Size]byte]*entry{}, map[string]*Library{}
	s.bySum = map[[sha256.Size]byte]*Library{}
	s.kept, s.passing, s.programs = pool{}, pool{}, programs{}
	s.libraryBytes, s.callableLibraryBytes = 0, 0
	s.forgetRecent()
}

func (s *Store) forgetRecent() {
	for i := range s.recent {
		s.recent[i].Store(nil)
	}
}

// Size returns the number of scripts and the memory of all texts and compiled programs.
func (s *Store) Size() (scripts, bytes int) {
	s.mutex.RLock()
	defer s.mutex.RUnlock()
	return len(s.byText), s.kept.bytes + s.passing.bytes + len(s.byText)*entryBytes + s.programs.bytes + s.libraryBytes
}

// Evicted returns the number of scripts that the store has forgotten because of its limits.
func (s *Store) Evicted() int64 {
	s.mutex.RLock()
	defer s.mutex.RUnlock()
	return s.evicted
}

// ResetEvicted sets that number to 0.
func (s *Store) ResetEvicted() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.evicted = 0
}

// Find returns the script with a digest, or nil. Letters of either case are equal.
func (s *Store) Find(digest []byte) *Script {
	if len(digest) != 2*sha1.Size {
		return nil
	}
	recent := &s.recent[digest[0]&15|digest[1]&3<<4]
	if script := recent.Load(); script != nil && script.Digest == string(digest) {
		s.touch(script.entry.Load())
		return script
	}
	var sum [sha1.Size]byte
	if _, err := hex.Decode(sum[:], digest); err != nil {
		return nil
	}
	return s.lookUp(recent, func() *entry { return s.byName[sum] })
}

// lookUp returns the script of the entry that a function finds under the lock, or nil. It notes the script in recent.
func (s *Store) lookUp(recent *atomic.Pointer[Script], find func() *entry) (script *Script) {
	s.mutex.RLock()
	e := find()
	if e != nil && e.script != nil {
		script = e.script
		s.touch(e)
		recent.Store(script)
	}
	s.mutex.RUnlock()
	if e != nil && script == nil {
		return s.recompile(e)
	}
	return script
}

// Load returns the script with a text. The error is the reply to a client whose text is no script.
func (s *Store) Load(text []byte) (*Script, error) { return s.load(text, false) }

// Keep is Load for SCRIPT LOAD. Scripts that come by Load never evict such a script.
func (s *Store) Keep(text []byte) (*Script, error) { return s.load(text, true) }

// withText returns the script with a text, or nil.
func (s *Store) withText(text []byte) *Script {
	recent := &s.recent[len(text)%len(s.recent)]
	if script := recent.Load(); script != nil && bytes.Equal(script.Text, text) {
		s.touch(script.entry.Load())
		return script
	}
	return s.lookUp(recent, func() *entry { return s.byText[string(text)] })
}

func (s *Store) load(text []byte, keep bool) (_ *Script, err error) {
	script := s.withText(text)
	if script != nil && !keep {
		return script, nil
	}
	own := string(text) // the entry and the names in the program share it
	if script == nil {
		if script, err = s.compileScript(own); err != nil {
			return nil, err
		}
	}
	return s.add(own, script, keep), nil
}

// Sent returns the first argument with which a log repeats a call of the script, because other nodes may not know its digest or its
// library: the text, or the name of a function, a new line, and the text of its library.
func (s *Script) Sent() []byte {
	if s.library == nil {
		return s.Text
	}
	if sent := s.forSent.Load(); sent != nil {
		return *sent
	}
	sent := []byte(s.Digest + "\n" + s.library.Text)
	s.forSent.Store(&sent)
	return sent
}

// received returns the script of a command in a log. sent is the output of Sent, unless the row is that of a Source.
func (s *Store) received(cmd *cache.Command, sent []byte) (_ *Script, err error) {
	source, _ := cmd.Handler.(*Source)
	if !cmd.Has(cache.CallsFunction) {
		if source != nil {
			return s.scriptOf(source)
		}
		return s.Load(sent)
	}
	var library *Library
	name, text, _ := bytes.Cut(sent, []byte("\n"))
	if source != nil {
		library, err = s.libraryOf(source)
	} else {
		library, err = s.Library(text)
	}
	if err != nil {
		return nil, err
	}
	if place, found := library.places[string(name)]; found {
		return &library.Functions[place].Script, nil
	}
	return nil, errors.New(ErrNoFunction)
}

// examine finds out which commands the script runs, and whether it uses only keys that its callers name.
func (s *Script) examine(table *cache.Table, calls []lua.Call, complete bool) {
	s.Confined, s.reads = complete, complete
	for _, c := range calls {
		if c.Function != "call" && c.Function != "pcall" {
			continue
		}
		if len(c.Arguments) == 0 || c.Arguments[0].Source != lua.Constant {
			s.Confined, s.reads = false, false
			break
		}
		cmd := table.Lookup([]byte(c.Arguments[0].Text))
		if cmd != nil && cmd.Sub != nil && len(c.Arguments) > 1 && c.Arguments[1].Source == lua.Constant {
			cmd = cmd.Subcommand([]byte(c.Arguments[1].Text))
		}
		if cmd == nil {
			continue // the call is an error
		}
		if !slices.Contains(s.Commands, cmd) {
			s.Commands = append(s.Commands, cmd)
		}
		s.Writes = s.Writes || cmd.Flags&(cache.Write|cache.MayReplicate) != 0
		s.reads = s.reads && !s.Writes && cmd.Sub == nil
		s.Confined = s.Confined && declares(cmd, c.Arguments)
	}
	if !s.Confined {
		s.Commands, s.Writes = nil, true
	}
}

// declares reports whether all keys of a command come from KEYS.
func declares(cmd *cache.Command, args []lua.Argument) bool {
	switch {
	case cmd.Scope == cache.ScopeAll || cmd.Scope == cache.ScopeWalk || cmd.Scope == cache.ScopePatterns ||
		cmd.CountAt != 0 || cmd.StreamsFrom != 0 || cmd.StoreAt != 0 || cmd.Sub != nil:
		return false
	case cmd.FirstKey == 0:
		return true
	}
	last := cmd.LastKey
	if end := args[len(args)-1].Source; end == lua.Many || end == lua.Elements {
		if last < 0 { // the number of arguments is not known
			return end == lua.Elements && cmd.KeyStep == 1 && last == -1 && areKeys(args[min(cmd.FirstKey, len(args)):], 1)
		}
	} else if last < 0 {
		last += len(args)
	}
	return cmd.FirstKey >= len(args) || areKeys(args[cmd.FirstKey:min(last+1, len(args))], cmd.KeyStep)
}

// areKeys reports whether each step-th argument comes from KEYS.
func areKeys(args []lua.Argument, step int) bool {
	for i := 0; i < len(args); i += step {
		if s := args[i].Source; s != lua.Element && s != lua.Elements {
			return false
		}
	}
	return true
}
