package json

import (
	"errors"
	"strconv"

	"duva/cache/json/jsondoc"
	"duva/cache/module"
)

// call holds the state of the command being executed, and buffers that are reused across commands.
type call struct {
	*module.Call
	w    jsondoc.Workspace
	path jsondoc.Path

	pathText []byte
	value    module.Value
	doc      jsondoc.Value // nil if the key does not exist

	input  []byte // argument values in compact form, or the formatted reply of JSON.GET
	output []byte // the new document, or the text of the reply
	staged []staged
	batch  []byte // the new documents that staged refers to

	repeats map[jsondoc.Match]*repeat // nil unless the path may match a value several times
	once    repeat                    // stands in for the entries of a nil repeats

	slices  int // number of time slices used so far
	replied int // total size of the strings that c.bulk has added to the reply
	grown   int // bytes that JSON.MSET or repeated updates add beyond the size of the arguments
	// deferred means that the command must return early. It will be rerun as a job, which can pause between time
	// slices.
	deferred bool
}

func newCall() module.Workspace {
	c := new(call)
	c.w.Pause = c.pause
	c.w.Takes = func(bytes int) bool { return c.Takes(bytes, 0) }
	return c
}

// Held implements module.Workspace.
func (c *call) Held() int {
	return c.w.Held() + c.path.Held() + cap(c.input) + cap(c.output) + cap(c.batch) + 32*cap(c.staged)
}

// command wraps a command's body in the function that the command table expects.
func command(body func(*call) error) func(*module.Call) {
	return func(m *module.Call) {
		c, start := begin(m), m.Reply.Mark()
		err := body(c)
		switch {
		case c.deferred:
			m.Reply.Truncate(start)
		case err != nil:
			m.Reply.Truncate(start)
			m.Reply.Error(errorText(err))
		}
		if !c.deferred {
			m.Pause(c.w.Unpaused() / effortPerWork) // counts toward a script's work limit
		}
		c.end()
	}
}

func begin(m *module.Call) *call {
	c := m.Workspace(Type).(*call)
	c.Call, c.slices, c.replied, c.grown, c.deferred = m, 0, 0, 0, false
	c.w.Begin(0)
	c.w.StrictIndexes = m.Below(redisPathsLevel)
	for _, arg := range m.Args {
		c.w.Allow(len(arg))
	}
	return c
}

// end drops the references to client and keyspace memory.
func (c *call) end() {
	c.Call, c.pathText, c.value, c.doc = nil, nil, nil, nil
	c.repeats, c.once = nil, repeat{}
}

const (
	effortPerWork = 8         // jsondoc effort per unit of work in module.Keyspace.Pause
	inlineSlices  = 8         // after this many time slices, a command becomes a job if it can
	largeBytes    = 256 << 10 // so does a command that opens a document of at least this size
)

func (c *call) pause() {
	if c.slices++; c.slices == inlineSlices {
		c.deferIfPossible()
	}
	c.Pause(jsondoc.SliceEffort / effortPerWork)
}

// deferIfPossible aborts the command, without any effect, if it can be rerun as a job.
func (c *call) deferIfPossible() {
	if !c.deferred && c.TakesLong() {
		c.deferred = true
		c.w.Restrict(-1)
	}
}

// replyError is an error whose message already starts with an error code.
type replyError string

func (e replyError) Error() string { return string(e) }

const (
	errNoKey   replyError = "ERR could not perform this operation on a key that doesn't exist"
	errNotRoot replyError = "ERR new objects must be created at the root"
)

func errorText(err error) string {
	if e, ok := errors.AsType[replyError](err); ok {
		return string(e)
	}
	return "ERR " + err.Error()
}

// pathError returns an error message that quotes the path, followed by the problem.
func (c *call) pathError(problem string) error {
	const shown = 200
	return replyError("ERR Path '" + string(c.pathText[:min(len(c.pathText), shown)]) + "' " + problem)
}

func errArity(name string) error {
	return replyError("ERR wrong number of arguments for '" + name + "' command")
}

var legacyRoot = []byte(".")

// optionalPath returns the argument at index at, which must be the last one, or the legacy root if it is omitted.
func (c *call) optionalPath(at int) ([]byte, error) {
	switch {
	case len(c.Args) > at+1:
		return nil, replyError(module.ErrSyntax)
	case len(c.Args) > at:
		return c.Args[at], nil
	}
	return legacyRoot, nil
}

func (c *call) parsePath(text []byte) error {
	c.pathText = text
	c.w.Spend(8 * len(text))
	err := c.path.Parse(text)
	c.w.Spend(c.path.CompileEffort())
	return err
}

// parseValue validates a JSON argument and converts it to compact form. The result is valid until c.input is next used.
func (c *call) parseValue(arg []byte) (v jsondoc.Value, err error) {
	c.input, err = c.w.Compact(c.input[:0], arg)
	return c.input, err
}

func parseInteger(arg []byte) (int, error) {
	n, err := strconv.ParseInt(string(arg), 10, 64)
	if err != nil {
		return 0, replyError(module.ErrNotInteger)
	}
	return int(min(max(n, -jsondoc.MaxBytes), jsondoc.MaxBytes)), nil // clamped, since no array has that many elements
}

// open looks up the key with the given index, and sets c.value and c.doc.
func (c *call) open(key int) error {
	var ok bool
	if c.value, ok = c.Find(key, Type); !ok {
		return replyError(module.ErrWrongType)
	}
	if c.value.Len() >= largeBytes {
		c.deferIfPossible()
	}
	c.doc = c.value.Bytes()
	c.w.Allow(len(c.doc))
	return c.w.Err()
}

// locate parses a path, opens the first key, and returns the matches. There are none if the key does not exist.
func (c *call) locate(path []byte) ([]jsondoc.Match, error) {
	if err := c.parsePath(path); err != nil {
		return nil, err
	}
	if err := c.open(0); err != nil || c.doc == nil {
		return nil, err
	}
	return c.w.Find(&c.path, c.doc)
}

// locateOptional is like locate, but takes the path from an optional last argument.
func (c *call) locateOptional(at int) ([]jsondoc.Match, error) {
	path, err := c.optionalPath(at)
	if err != nil {
		return nil, err
	}
	return c.locate(path)
}

// applyChanges applies the changes recorded in the workspace, if any, and stores the resulting document.
func (c *call) applyChanges(event string) (err error) {
	if c.w.Changes() == 0 {
		return nil
	}
	if c.output, err = c.w.Apply(c.output[:0], c.doc); err == nil {
		c.store(c.output, event)
	}
	return err
}

// store replaces the document of the first key, unless the command is deferred or is denied the memory.
func (c *call) store(doc jsondoc.Value, event string) {
	if !c.deferred && c.Takes(min(len(doc), len(c.doc)), max(len(doc)-len(c.doc), 0)) {
		c.value.Set(doc)
		c.Event(0, event)
	}
}

// bulk appends the concatenation of parts to the reply as one string.
func (c *call) bulk(parts ...[]byte) {
	n := 0
	for _, part := range parts {
		n += len(part)
	}
	const step = jsondoc.SliceEffort
	if c.replied += n; n > step {
		c.Reply.Expect(int64(n))
	}
	var header [24]byte
	c.Reply.Raw(append(strconv.AppendInt(append(header[:0], '$'), int64(n), 10), "\r\n"...))
	for _, part := range parts {
		for ; len(part) > step; part = part[step:] {
			c.Reply.BulkPiece(part[:step])
			c.w.Spend(step / 4)
		}
		c.Reply.BulkPiece(part)
	}
	c.Reply.Raw(lineEnd)
	c.w.Spend(16 + n%step/4)
}

var lineEnd, openBracket, closeBracket = []byte("\r\n"), []byte("["), []byte("]")
