package bloom

import (
	"errors"
	"slices"

	"duva/cache/internal/sketch"
	"duva/cache/module"
)

var (
	errExists   = errors.New("item exists")
	errNotFound = errors.New("not found")
	errInfo     = errors.New("invalid information value")
)

// failed appends err to the reply if it is not nil, and reports whether it did.
func failed(c *module.Call, err error) bool {
	if err != nil {
		c.Reply.Error("ERR " + err.Error())
	}
	return err != nil
}

// open returns the filter at the call's key, which need not exist. If the key has another type, it replies with an
// error and returns false.
func open(c *module.Call) (filter, bool) {
	v, ok := c.Open(0, Type)
	if ok {
		c.Pause(filter{v}.summary().layers) // counts toward a script's work limit
	}
	return filter{v}, ok
}

// openExisting is like open, but also replies with an error if the filter does not exist.
func openExisting(c *module.Call) (filter, bool) {
	f, ok := open(c)
	if ok && !f.Exists() {
		return f, !failed(c, errNotFound)
	}
	return f, ok
}

// Reserve runs BF.RESERVE.
func Reserve(c *module.Call) {
	o, err := parseReserve(c.Args)
	if failed(c, err) {
		return
	}
	switch f, ok := open(c); {
	case !ok:
	case f.Exists():
		failed(c, errExists)
	case !failed(c, f.reserve(&o)):
		c.Event(0, "bloom.reserve")
		c.Reply.OK()
	}
}

// reserve creates a filter.
func (f filter) reserve(o *options) error {
	if o.noCreate {
		return errNotFound
	}
	h, first, err := o.plan()
	if err == nil {
		f.create(h, first)
	}
	return err
}

// Add runs BF.ADD.
func Add(c *module.Call) { insert(c, parseAdd(c), false) }

// MAdd runs BF.MADD.
func MAdd(c *module.Call) { insert(c, parseAdd(c), true) }

// Insert runs BF.INSERT.
func Insert(c *module.Call) {
	if o, err := parseInsert(c); !failed(c, err) {
		insert(c, o, true)
	}
}

// insert adds items, creating the filter if necessary. It stops at the first item that does not fit, and that item's
// error is the last element of the reply.
func insert(c *module.Call, o options, array bool) {
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	f, created := filter{v}, !v.Exists()
	if size := f.draftSize(c, &o); size > 0 {
		if c.TakesLong() {
			return
		}
		f.Value = sketch.NewDraft(c, v, size)
	}
	if created && failed(c, f.reserve(&o)) {
		return
	}
	start, n, changed := c.Reply.Mark(), 0, false
	for _, item := range o.items {
		added, err := f.add(c, probeOf(item))
		if n++; failed(c, err) {
			break
		}
		c.Reply.Bool(added)
		changed = changed || added
	}
	if array {
		c.Reply.InsertArray(start, n)
	}
	if d, ok := f.Value.(*sketch.Draft); ok && changed {
		v.Set(d.Bytes())
	}
	if created {
		c.Event(0, "bloom.reserve")
	}
	if changed {
		c.Event(0, "bloom.add")
	}
}

// Exists runs BF.EXISTS.
func Exists(c *module.Call) {
	if v, ok := c.Open(0, Type); ok {
		c.Reply.Bool(filter{v}.contains(c, c.Args[2]))
	}
}

// MExists runs BF.MEXISTS.
func MExists(c *module.Call) {
	v, ok := c.Open(0, Type)
	f, items := filter{v}, c.Args[2:]
	if !ok || f.work(items) > sketch.LongWork && c.TakesLong() {
		return
	}
	c.Reply.Array(len(items))
	for _, item := range items {
		c.Reply.Bool(f.contains(c, item))
	}
}

// Card runs BF.CARD.
func Card(c *module.Call) {
	if f, ok := open(c); ok {
		c.Reply.Int(int64(f.summary().items))
	}
}

// Info runs BF.INFO.
func Info(c *module.Call) {
	if len(c.Args) > 3 {
		c.WrongArity("bf.info")
		return
	}
	f, ok := openExisting(c)
	if !ok {
		return
	}
	s, h := f.summary(), f.header()
	fields := []infoField{
		{"capacity", "Capacity", int64(s.capacity), true},
		{"size", "Size", f.shownSize(c, s.layers), true},
		{"filters", "Number of filters", int64(s.layers), true},
		{"items", "Number of items inserted", int64(s.items), true},
		{"expansion", "Expansion rate", int64(h.expansion), h.scales()},
	}
	if len(c.Args) == 3 {
		i := slices.IndexFunc(fields, func(field infoField) bool { return module.Is(c.Args[2], field.word) })
		if i < 0 {
			failed(c, errInfo)
			return
		}
		fields = fields[i : i+1]
	}
	named := len(fields) > 1 || c.Reply.Proto == 3
	if named {
		c.Reply.Map(len(fields))
	} else {
		c.Reply.Array(1)
	}
	for _, field := range fields {
		if named {
			c.Reply.Simple(field.name)
		}
		if field.applies {
			c.Reply.Int(field.value)
		} else {
			c.Reply.Null()
		}
	}
}

type infoField struct {
	word, name string // the argument that selects the field, and its label in the reply
	value      int64
	applies    bool
}
