package script

import (
	"bytes"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"duva/cache"
)

// callsPerCheck is the number of commands after which a script looks whether it was killed, unless their work makes it look earlier.
const callsPerCheck = 64

// runs has the scripts that have run for a millisecond or so, or have called many commands, so that SCRIPT KILL and FUNCTION KILL can end
// them. Most scripts are shorter. They are never here, because the lock would take them too much time.
type runs struct {
	mutex sync.Mutex
	long  []*longRun

	busy        atomic.Bool // long is not empty
	interrupted atomic.Bool // see Store.Interrupt
}

// longRun is a script that runs.
type longRun struct {
	call     *cache.Call // valid until end removes the longRun
	function string      // its name; "": a script
	writes   bool        // see Engine.writes
	killed   bool
}

// Running is a function that runs.
type Running struct {
	Name  string
	Args  [][]byte
	Began cache.Millis // the time of its call
}

// Replies of SCRIPT KILL and FUNCTION KILL.
var (
	ErrNotBusy    = errors.New("NOTBUSY No scripts in execution right now.")
	ErrUnkillable = errors.New("UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the " +
		"script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.")
	errScriptRuns   = errors.New("BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.")
	errFunctionRuns = errors.New("BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE.")
	errKilled       = errors.New("Script killed by user with SCRIPT KILL...")
	errInterrupted  = errors.New("script ended: the server is stopping")
)

// Busy reports whether a script has been running for more than a moment.
func (s *Store) Busy() bool { return s.runs.busy.Load() }

// Interrupt sets whether scripts give way to the end of the process. Then no script begins, and those that have not written end with an
// error. Scripts that a log repeats are not affected.
func (s *Store) Interrupt(on bool) { s.runs.interrupted.Store(on) }

// Kill ends all scripts that run now. Those that have changed a key prevent it, because they would remain half done.
func (s *Store) Kill() error { return s.runs.kill(false, errFunctionRuns) }

// KillFunctions does the same for functions.
func (s *Store) KillFunctions() error { return s.runs.kill(true, errScriptRuns) }

// kill returns busy if only scripts of the other kind run.
func (r *runs) kill(functions bool, busy error) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	var found []*longRun
	for _, l := range r.long {
		if (l.function != "") != functions {
			continue
		}
		if l.writes {
			return ErrUnkillable
		}
		found = append(found, l)
	}
	switch {
	case len(r.long) == 0:
		return ErrNotBusy
	case len(found) == 0:
		return busy
	}
	for _, l := range found {
		l.killed = true
	}
	return nil
}

// Running returns a function that has run for more than a moment, or nil.
func (s *Store) Running() *Running {
	s.runs.mutex.Lock()
	defer s.runs.mutex.Unlock()
	for _, l := range s.runs.long {
		if l.function == "" {
			continue
		}
		running := &Running{Name: l.function, Began: l.call.Now}
		for _, arg := range l.call.Args {
			running.Args = append(running.Args, bytes.Clone(arg))
		}
		return running
	}
	return nil
}

// look notes that the script of an engine still runs, and whether it has written. It returns an error if the script must end.
func (r *runs) look(e *Engine) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if e.long.call == nil {
		e.long = longRun{call: e.call, function: e.running}
		r.long = append(r.long, &e.long)
		r.busy.Store(true)
	}
	e.long.writes = e.writes
	switch {
	case e.long.killed:
		return errKilled
	case !e.writes && r.interrupted.Load():
		return errInterrupted
	}
	return nil
}

// end removes the script of an engine.
func (r *runs) end(e *Engine) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.long = slices.DeleteFunc(r.long, func(l *longRun) bool { return l == &e.long })
	r.busy.Store(len(r.long) > 0)
	e.long = longRun{}
}
