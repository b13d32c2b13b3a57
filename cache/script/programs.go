package script

import (
	"errors"
	"slices"
	"unsafe"

	"duva/cache"
	"duva/cache/script/lua"
)

// A compiled script uses 10 to 20 times as much memory as its source. The store therefore keeps only recently used
// scripts compiled, and recompiles the others on demand. Recompiling happens before the run, is not charged to the
// budget, and produces the same program. The script loses its run history, as after a restart, but no result depends on
// that.

// Bounds on the memory limit for compiled scripts. At the limit, the store drops the least recently used half.
const (
	minProgramBytes = 4 << 20 // enough for the scripts of a large job queue
	maxProgramBytes = 64 << 20
)

// programs tracks the entries that currently have a compiled script.
type programs struct {
	entries []*entry
	bytes   int
}

// LimitPrograms sets the memory limit for compiled scripts, clamped to between 4 MiB (the default) and 64 MiB. It does
// not affect which scripts clients can call.
func (s *Store) LimitPrograms(bytes int64) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.programLimit.Store(min(bytes, maxProgramBytes))
	if len(s.programs.entries) > 1 { // like attach, keep a single script of any size
		s.trimPrograms(0)
	}
}

// trimPrograms drops compiled scripts if adding more bytes would exceed the limit. The caller holds the lock.
func (s *Store) trimPrograms(more int) {
	if room := s.roomForPrograms(); s.programs.bytes+more > room {
		sortByLastUse(s.programs.entries)
		s.dropPrograms(func(*entry) bool { return s.programs.bytes > min(room/2, room-more) })
	}
}

func (s *Store) roomForPrograms() int { return int(max(s.programLimit.Load(), minProgramBytes)) }

// compileScript compiles text into a Script that has no entry yet. The error is worded as a reply to the client.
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
	if s.byText[e.text] != e { // flushed or evicted during compilation; don't resurrect it
		return script
	}
	return s.attach(e, script)
}

// attach stores script in e, unless e already has one, and returns e's script. The caller holds the lock.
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

// dropPrograms drops the compiled scripts for which selected returns true. Calls in progress keep using theirs. The
// caller holds the lock.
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

// callableBytes is the size of a Script plus the command row that its calls use.
const callableBytes = int(unsafe.Sizeof(Script{}) + unsafe.Sizeof(cache.Command{}))

// bytes estimates the memory of a script that is not a function. The source counts twice, because logging needs a copy.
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

// addLibrary caches a compiled library. If the libraries added since the last cleanup exceed the limit for compiled
// scripts, it first drops all that clients cannot call. The caller holds the lock.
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
