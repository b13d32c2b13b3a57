package script

import (
	"errors"
	"slices"
	"unsafe"

	"duva/cache"
	"duva/cache/lua"
)

// A compiled script takes ten to twenty times the memory of its text. So the store keeps only the recently used ones,
// and compiles the others again when a client calls them. That happens before the run and outside its budget, and gives
// the same program. The script is then as new as after a restart, which no result depends on.

// The range of the limit for compiled scripts. At the limit, the store drops the half that was used least recently.
const (
	leastPrograms = 4 << 20 // enough for the scripts of a large job queue
	mostPrograms  = 64 << 20
)

// programs are the entries that have a compiled script.
type programs struct {
	entries []*entry
	bytes   int
}

// LimitPrograms limits the memory of compiled scripts to between 4 and 64 MiB. The limit is 4 MiB at first. It does not
// change which scripts clients can call.
func (s *Store) LimitPrograms(bytes int64) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.programLimit.Store(min(bytes, mostPrograms))
	if len(s.programs.entries) > 1 { // like attach, it keeps a single script of any size
		s.trimPrograms(0)
	}
}

// trimPrograms makes room for some more bytes within the limit. The caller holds the lock.
func (s *Store) trimPrograms(more int) {
	if room := s.roomForPrograms(); s.programs.bytes+more > room {
		sortByLastUse(s.programs.entries)
		s.dropPrograms(func(*entry) bool { return s.programs.bytes > min(room/2, room-more) })
	}
}

func (s *Store) roomForPrograms() int { return int(max(s.programLimit.Load(), leastPrograms)) }

// compileScript returns a script without an entry. The error is the reply to a client whose text is no script.
func (s *Store) compileScript(text string) (*Script, error) {
	f, rest, err := parseShebang(text)
	if err != nil {
		return nil, err
	}
	program, err := lua.Compile("@user_script", rest)
	if err != nil {
		return nil, errors.New("ERR Error compiling script (new function): " + err.Error())
	}
	outline := lua.Examine(rest, tableNames, false)
	script := &Script{Text: []byte(text), program: program, flags: f, facts: s.factsOf(outline)}
	script.Digest = Digest(script.Text)
	script.examine(s.Table, outline.Calls, outline.Complete)
	return script, nil
}

// recompile returns the script of an entry whose program has been dropped.
func (s *Store) recompile(e *entry) *Script {
	script, err := s.compileScript(e.text)
	if err != nil {
		panic("script: a stored text no longer compiles: " + err.Error())
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.byText[e.text] != e { // it was flushed or evicted meanwhile, and must not return
		return script
	}
	return s.attach(e, script)
}

// attach gives an entry a script unless it has one, and returns the one that it has. The caller holds the lock.
func (s *Store) attach(e *entry, script *Script) *Script {
	e.used.Store(s.added.Add(1))
	if e.script != nil {
		return e.script
	}
	script.entry.Store(e)
	e.script, e.scriptBytes = script, script.bytes()
	s.trimPrograms(e.scriptBytes)
	s.programs.entries = append(s.programs.entries, e)
	s.programs.bytes += e.scriptBytes
	return script
}

// dropPrograms drops the compiled scripts that a function selects. Calls that have one go on with it. The caller holds
// the lock.
func (s *Store) dropPrograms(selected func(*entry) bool) {
	var rest []*entry
	for _, e := range s.programs.entries {
		if selected(e) {
			s.programs.bytes -= e.scriptBytes
			e.script = nil
		} else {
			rest = append(rest, e)
		}
	}
	s.programs.entries = rest
	s.forgetRecent()
}

// callableBytes is the memory of a Script with the row that its calls use.
const callableBytes = int(unsafe.Sizeof(Script{}) + unsafe.Sizeof(cache.Command{}))

// bytes estimates the memory of a script that is no function. The text counts twice, because a log needs a copy.
func (s *Script) bytes() int {
	return callableBytes + 2*len(s.Text) + s.program.Bytes() + s.facts.bytes()
}

// bytes estimates the memory of a library. Its functions share their facts.
func (l *Library) bytes() int {
	return len(l.Text) + l.program.Bytes() + len(l.Functions)*callableBytes + l.Functions[0].facts.bytes()
}

func (f *facts) bytes() int {
	n := operandBytes(f.named)
	for _, q := range slices.Concat(f.queries, f.sorts) {
		n += int(unsafe.Sizeof(q)) + operandBytes(q.name) + operandBytes(q.first) + operandBytes(q.rest)
	}
	return n
}

func operandBytes(o lua.Operand) (n int) {
	for _, form := range o {
		n += int(unsafe.Sizeof(form)) + len(form)*int(unsafe.Sizeof(lua.Piece{}))
	}
	return n
}

// addLibrary stores a compiled library. If the new ones exceed the limit for programs, it first forgets those that
// clients cannot call. The caller holds the lock.
func (s *Store) addLibrary(library *Library) {
	if s.libraryBytes-s.callableLibraryBytes > s.roomForPrograms() {
		clear(s.libraries)
		clear(s.bySum)
		s.libraryBytes = 0
		for _, callable := range s.Libraries().All() {
			s.indexLibrary(callable)
		}
		s.callableLibraryBytes = s.libraryBytes
	}
	s.indexLibrary(library)
}

func (s *Store) indexLibrary(library *Library) {
	s.libraryBytes += library.bytes()
	s.libraries[library.Text], s.bySum[library.source.Sum] = library, library
}
