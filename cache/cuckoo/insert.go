package cuckoo

import (
	"duva/cache/internal/sketch"
	"duva/cache/module"
)

const (
	errFull      sketch.Error = "Filter is full"
	errMaxLayers sketch.Error = "Maximum expansions reached"
)

// Insertion is one of the four commands that add items.
type Insertion struct {
	batch  bool // it has options and several items
	unique bool // it skips an item that the filter appears to contain
}

// The commands CF.ADD, CF.ADDNX, CF.INSERT and CF.INSERTNX.
var (
	Add      = Insertion{}
	AddNX    = Insertion{unique: true}
	Insert   = Insertion{batch: true}
	InsertNX = Insertion{batch: true, unique: true}
)

// request holds the arguments of an Insertion.
type request struct {
	Insertion
	options
	noCreate bool
	items    [][]byte
}

func (r *request) parse(c *module.Call) sketch.Error {
	r.options, r.items = defaultsOf(c), c.Args[2:]
	if !r.batch {
		return ""
	}
	for rest := r.items; len(rest) > 1; rest = rest[1:] {
		switch word := rest[0]; {
		case module.Is(word, "items"):
			r.items = rest[1:]
			return ""
		case module.Is(word, "nocreate"):
			r.noCreate = true
		case module.Is(word, "capacity"):
			rest = rest[1:]
			if err := r.setCapacity(rest[0]); err != "" {
				return err
			}
		default:
			return errUnknownOption
		}
	}
	if r.unique {
		return "ERR wrong number of arguments for 'cf.insertnx' command"
	}
	return "ERR wrong number of arguments for 'cf.insert' command"
}

// admit checks whether the request may add items to f. If f does not exist, admit sets its header, and returns the
// length with which to create it.
func (r *request) admit(c *module.Call, f *filter) (length int, err sketch.Error) {
	if !f.exists() {
		if r.noCreate {
			return 0, errNotFound
		}
		if f.header, length, err = r.plan(); err != "" {
			return 0, err
		}
	}
	if int64(f.layers) >= c.Settings.Cuckoo.MaxExpansions {
		return 0, errMaxLayers
	}
	return length, ""
}

// Growth returns the bytes that the command will add. For several items it is a lower bound, and Run claims the rest.
func (in Insertion) Growth(c *module.Call) int {
	r := request{Insertion: in}
	v, ok := c.Find(0, Type)
	if !ok || r.parse(c) != "" {
		return 0
	}
	var f filter
	f.init(c, v)
	created, err := r.admit(c, &f)
	switch {
	case err != "":
		return 0
	case len(r.items) > 1 || !f.exists():
		return f.lengthFor(len(r.items), f.length+created) - f.length
	}
	l, p := f.newest(f.length), probeOf(r.items[0])
	if !f.canGrow(l) || f.hasRoom(p) || r.unique && f.contains(p) {
		return 0
	}
	return f.newer(l).end - f.length
}

// lengthFor returns the length at which a value with this header and length has a slot for each of n more items.
func (h header) lengthFor(n, length int) int {
	l, slots := h.newest(length), min(h.items, uint64(length-HeaderBytes))+uint64(n)
	for ; uint64(l.end-HeaderBytes) < slots && h.canGrow(l); h.layers++ {
		l = h.newer(l)
	}
	return l.end
}

// Run runs the command.
func (in Insertion) Run(c *module.Call) {
	r := request{Insertion: in}
	var f filter
	if sketch.Failed(c, r.parse(c)) || !f.open(c) {
		return
	}
	switch created, err := r.admit(c, &f); {
	case sketch.Failed(c, err):
	case len(r.items) == 1:
		if created > 0 {
			f.create(f.header, created)
		}
		r.addAll(c, &f, module.MaxBytes)
	default:
		r.runBatch(c, &f, created)
	}
}

// runBatch adds several items. It cannot know in advance whether they need a new layer. So it starts in place, and if
// they do, it starts over in a draft, where it can claim the memory and add any number of layers with one copy.
func (r *request) runBatch(c *module.Call, f *filter, created int) {
	work, claimed := f.work(r.items), f.lengthFor(len(r.items), f.length+created)
	if slots := uint64(claimed - HeaderBytes); f.items+uint64(len(r.items)) > slots/2 && !f.canGrow(f.newest(claimed)) {
		work += int64(len(r.items)) * int64(f.iterations) // each item may be refused after the last iteration
	}
	if claimed == f.length && !sketch.WorthDraft(f.length, work) {
		before, start := f.header, c.Reply.Mark()
		if f.undo = c.Scratch(); r.addAll(c, f, 0) {
			return
		}
		f.rollBack()
		f.header = before
		c.Reply.Truncate(start)
	}
	if !f.BeginRead(work + int64(claimed/sketch.BytesPerWork)) {
		return
	}
	if f.Draft(); created > 0 {
		f.create(f.header, created)
	}
	r.addAll(c, f, claimed)
}

// outcome is the result of adding an item, as RESP2 reports it.
type outcome int64

const (
	full    outcome = -1
	present outcome = 0
	added   outcome = 1
)

// addAll adds the items, stores the filter and replies. claimed is the length up to which the filter's memory has been
// claimed, or 0 if it must not grow. If the filter needs more memory than it can get, addAll stops and returns false.
func (r *request) addAll(c *module.Call, f *filter, claimed int) bool {
	if r.batch {
		c.Reply.Array(len(r.items))
	}
	before := f.items
	for p := range f.probes(r.items) {
		result := added
		switch {
		case r.unique && f.contains(p):
			result = present
		case f.place(p):
		case !f.canGrow(f.newest(f.length)):
			result = full
		default:
			length := f.newer(f.newest(f.length)).end
			if more := length - claimed; claimed == 0 || more > 0 && !c.Takes(more, more) {
				return false
			}
			claimed = max(claimed, length)
			f.layers++
			f.resize(length)
			f.place(p)
		}
		if result == added {
			f.items++
		}
		r.reply(c, f, result)
	}
	if f.items != before {
		f.storeHeader()
		f.Commit()
	}
	return true
}

func (r *request) reply(c *module.Call, f *filter, result outcome) {
	switch {
	case r.batch && (r.unique || c.Reply.Proto != 3):
		c.Reply.Int(int64(result))
	case r.batch || result != full:
		c.Reply.Bool(result == added)
	case f.expansion == 0 || f.layers == maxLayers:
		sketch.Failed(c, errFull)
	default:
		sketch.Failed(c, sketch.ErrTooLarge)
	}
}
