package script

import (
	"errors"
	"slices"
	"strings"

	"duva/cache/script/lua"
)

// Library is a library of functions. Clients send it with FUNCTION LOAD.
//
// Each call of a function begins with the variables that the top level has left, because replicas must not depend on
// earlier calls: see lua.Instance.
type Library struct {
	Name      string
	Text      string
	Functions []*Function // in the order in which the library registers them

	// UsesServer reports whether the library loads only where "server" is another name for "redis".
	UsesServer bool

	program *lua.Script
	source  *Source
	places  map[string]int // in Functions, by name
}

// Function is a function of a library.
type Function struct {
	Script              // its Digest is the name of the function
	Description *string // nil: none
}

// Flags returns the names of the flags of the function.
func (f *Function) Flags() []string { return f.flags.names() }

// Errors of Redis's functions.c.
const (
	errLibraryName = "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one character long"
	errEmptyText   = "ERR No functions registered"
	errTwice       = "ERR Function already exists in the library"
)

// parseHead parses the first line of a library, such as "#!lua name=mylib". It returns the name and the rest of the text.
func parseHead(text string) (name, rest string, err error) {
	if !strings.HasPrefix(text, "#!") {
		return "", "", errors.New("ERR Missing library metadata")
	}
	end := strings.IndexByte(text, '\n')
	if end < 0 {
		return "", "", errors.New("ERR Invalid library metadata")
	}
	words := strings.Fields(text[:end])
	engine, named := words[0][2:], false
	for _, word := range words[1:] {
		value, ok := strings.CutPrefix(word, "name=")
		switch {
		case !ok:
			return "", "", errors.New("ERR Invalid metadata value given: " + word)
		case named:
			return "", "", errors.New("ERR Invalid metadata value, name argument was given multiple times")
		}
		name, named = strings.Trim(value, `"`), true
	}
	switch {
	case !named:
		return "", "", errors.New("ERR Library name was not given")
	case !validName(name):
		return "", "", errors.New(errLibraryName)
	case !strings.EqualFold(engine, "lua"):
		return "", "", errors.New("ERR Engine '" + engine + "' not found")
	}
	return name, text[end:], nil // the newline remains, so errors have the right line
}

// validName reports whether a library or a function may have the name.
func validName(name string) bool {
	for i := range len(name) {
		c := name[i] | 0x20
		if (c < 'a' || c > 'z') && (name[i] < '0' || name[i] > '9') && name[i] != '_' {
			return false
		}
	}
	return name != ""
}

// Library returns the library with a text. The error is the reply to a client whose text is no library.
func (s *Store) Library(text []byte) (*Library, error) {
	s.mutex.RLock()
	known := s.libraries[string(text)]
	s.mutex.RUnlock()
	if known != nil {
		return known, nil
	}
	library, err := s.compile(NewSource(text))
	if err != nil {
		return nil, err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.addLibrary(library)
	return library, nil
}

func (s *Store) compile(source *Source) (*Library, error) {
	text := source.Text()
	name, rest, err := parseHead(text)
	if err != nil {
		return nil, err
	}
	program, err := lua.Compile("@user_function", rest)
	if err != nil {
		return nil, errors.New("ERR Error compiling function: " + err.Error())
	}
	library := &Library{Name: name, Text: text, program: program, source: source, places: map[string]int{}}
	s.loader.Lock()
	defer s.loader.Unlock()
	if s.loader.engine == nil {
		s.loader.engine = NewEngine(s, false)
	}
	registered, err := s.loader.engine.load(program)
	if err != nil {
		return nil, errors.New("ERR Error registering functions: " + err.Error())
	}
	if len(registered) == 0 {
		return nil, errors.New(errEmptyText)
	}
	if strings.Contains(rest, "server") {
		if _, err := s.loader.engine.legacyEngine().load(program); err != nil {
			library.UsesServer = true
		}
	}
	outline := lua.Examine(rest, tableNames, true)
	facts := s.factsOf(outline)
	var all Script // the functions of the library together
	all.examine(s.Table, outline.Calls, outline.Complete)
	for i, r := range registered {
		f := &Function{Description: r.description, Script: Script{Digest: r.name, library: library, flags: r.flags | declared, facts: facts}}
		f.name, library.places[r.name] = []byte(r.name), i
		f.Confined, f.Commands, f.reads = all.Confined, all.Commands, all.reads
		f.Writes = all.Writes && r.flags&noWrites == 0
		library.Functions = append(library.Functions, f)
	}
	return library, nil
}

// ErrNoFunction is the reply to a call of an unknown function.
const ErrNoFunction = "ERR Function not found"

// registration is a function that a library has registered.
type registration struct {
	name        string
	description *string
	flags       flags
	callback    lua.Value
}

// loadLimits are the limits of a library while it registers its functions. Redis has a limit of half a second.
var loadLimits = lua.Limits{Steps: 5_000_000, Bytes: 64 << 20}

// load runs a library, and returns the functions that it registers.
func (e *Engine) load(program *lua.Script) ([]registration, error) {
	if e.state == nil {
		e.start()
	}
	defer func() {
		e.registered, e.names = nil, nil
		e.state.Release()
	}()
	_, err := e.state.RunFunction(program, e.register, 0, loadLimits, func(*lua.Thread) (lua.Value, []lua.Value, error) { return lua.Nil, nil, nil })
	if err != nil {
		fault := err.(*lua.Error)
		if fault.Final() {
			return nil, errors.New("ERR FUNCTION LOAD timeout")
		}
		return nil, errors.New(strings.Clone(errorText(fault)))
	}
	all := slices.Clone(e.registered)
	for i := range all { // the state uses the memory of all values again
		r := &all[i]
		r.name, r.callback = strings.Clone(r.name), lua.Nil
		if r.description != nil {
			text := strings.Clone(*r.description)
			r.description = &text
		}
	}
	return all, nil
}

// openRegister creates the global variables that a library has while it registers its functions.
func (e *Engine) openRegister() {
	e.register = e.state.NewGlobals()
	table := e.state.NewLibrary([]lua.Function{{Name: "register_function", Run: e.registerFunction}, {Name: "log", Run: e.log}})
	e.addConstants(table)
	table.Seal()
	e.register.SetField(lua.String("redis"), table.Value())
	if !e.legacy {
		e.register.SetField(lua.String("server"), table.Value())
	}
	e.register.Seal()
}

// registerFunction is redis.register_function. It takes a name and a function, or a table with them and with more facts.
func (e *Engine) registerFunction(t *lua.Thread, a lua.Arguments) error {
	var r registration
	fault := ""
	switch len(a.Values) {
	case 1:
		r, fault = e.namedRegistration(a.Values[0])
	case 2:
		name, ok := a.Values[0].ToText()
		if !ok {
			fault = "first argument to redis.register_function must be a string"
		} else if !a.Values[1].IsFunction() {
			fault = "second argument to redis.register_function must be a function"
		}
		r = registration{name: name, callback: a.Values[1]}
	default:
		fault = "wrong number of arguments to redis.register_function"
	}
	if fault != "" {
		return e.raise(t, "ERR "+fault, true)
	}
	e.state.Spend(4*len(r.name) + len(e.registered)*(4+len(r.name)/8))
	if !validName(r.name) {
		return e.raise(t, errLibraryName, true)
	}
	if e.names[r.name] {
		return e.raise(t, errTwice, true)
	}
	if e.names == nil {
		e.names = map[string]bool{}
	}
	e.registered, e.names[r.name] = append(e.registered, r), true
	return nil
}

// lower is strings.ToLower, and counts its work.
func (e *Engine) lower(name string) string {
	e.state.Spend(lua.Step * len(name) / 4)
	return strings.ToLower(name)
}

// namedRegistration reads the table with which a library registers a function.
func (e *Engine) namedRegistration(v lua.Value) (r registration, fault string) {
	table, ok := v.Table()
	if !ok {
		return r, "calling redis.register_function with a single argument is only applicable to Lua table (representing named arguments)."
	}
	named := false
	for key, v := table.Next(lua.Nil); !key.IsNil(); key, v = table.Next(key) {
		name, ok := key.ToText()
		if !ok {
			return r, "named argument key given to redis.register_function is not a string"
		}
		switch e.lower(name) {
		case "function_name":
			if r.name, named = v.ToText(); !named {
				return r, "function_name argument given to redis.register_function must be a string"
			}
		case "description":
			text, ok := v.ToText()
			if !ok {
				return r, "description argument given to redis.register_function must be a string"
			}
			r.description = &text
		case "callback":
			if r.callback = v; !v.IsFunction() {
				return r, "callback argument given to redis.register_function must be a function"
			}
		case "flags":
			list, ok := v.Table()
			if !ok {
				return r, "flags argument to redis.register_function must be a table representing function flags"
			}
			for i := 1; !list.At(i).IsNil(); i++ {
				name, _ := list.At(i).ToText()
				flag := flagNamed(e.lower(name))
				if flag == 0 {
					return r, "unknown flag given"
				}
				r.flags |= flag
			}
		default:
			return r, "unknown argument given to redis.register_function"
		}
	}
	switch {
	case !named:
		return r, "redis.register_function must get a function name argument"
	case r.callback.IsNil():
		return r, "redis.register_function must get a callback argument"
	}
	return r, ""
}
