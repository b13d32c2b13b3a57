package estimate

import (
	"errors"
	"io"

	"duva/cache"
	"duva/cache/vectorset"
	"duva/persist/rdb"
	"duva/resp"
)

// Value is what is known about a sampled key's value.
type Value struct {
	items cache.Items // the key with all or part of its value; may be empty
	scale float64     // the size of the whole value, relative to items
	part  bool        // items holds only part of the value

	long    float64 // additional bytes in strings longer than LongestString
	longest int64   // length of the longest such string
	unread  float64 // additional bytes of server memory whose contents are unknown
}

// Bytes returns the memory that the value takes in the sample.
func (v *Value) Bytes() int { return v.items.Bytes() }

// LongString returns the Value for a string of which only the length is known.
func LongString(length int64) *Value { return &Value{scale: 1, long: float64(length), longest: length} }

// Unread returns the Value for a key that cannot be read, or cannot be read safely.
func Unread(k *Key) *Value { return &Value{scale: 1, unread: float64(k.Memory)} }

// FromPayload returns the Value for a DUMP reply, or Unread(k) if Duva cannot decode it.
func FromPayload(k *Key, payload []byte) *Value {
	r, err := rdb.NewPayloadReader(payload, maxPart, rdb.Options{Modules: cache.LoadsModule, Maps: cache.MapLoader})
	if err != nil {
		return Unread(k)
	}
	defer r.Close()
	item, err := r.Next()
	if err != nil {
		return Unread(k)
	}
	var b Builder
	if err := b.read(r, &item, 0); err != nil {
		return Unread(k)
	}
	v, err := b.valueOf(k, &item)
	if err != nil {
		return Unread(k)
	}
	return v
}

// FromEntries returns the Value for a stream of the given length, from some of its entries in the format of XRANGE.
func FromEntries(k *Key, entries []resp.Value, length int64) *Value {
	e := newEngine(1)
	for _, entry := range entries {
		if len(entry.List) != 2 || len(entry.List[1].List) < 2 {
			return Unread(k)
		}
		args := [][]byte{entry.List[0].Text}
		for _, text := range entry.List[1].List {
			args = append(args, text.Text)
		}
		e.do(0, "XADD", k.Name, args...)
	}
	v := FromPayload(k, e.do(0, "DUMP", k.Name).Text)
	if v.unread == 0 {
		v.extend(k, int64(len(entries)), length)
	}
	return v
}

// extend scales up a value that holds only some of a container's elements. If the server uses far more memory than such
// elements would need, the container must have a few huge elements or many pending entries, and the difference counts
// as unread.
func (v *Value) extend(k *Key, elements, length int64) {
	v.scaleUp(elements, length)
	overhead := 128.0 // the server's maximum overhead per element
	if k.Type == "list" || k.Type == "stream" {
		overhead = 8
	}
	explained := float64(v.Bytes())*v.scale + v.long + overhead*float64(length)
	if float64(k.Memory) > 1.5*explained && length > elements {
		v.unread = float64(k.Memory) - explained
	}
}

func (v *Value) scaleUp(elements, length int64) {
	times := max(1, float64(length)/float64(elements))
	v.part = true
	v.scale *= times
	v.long *= times
}

// Builder collects a container's elements. Of a large container, it keeps only evenly spaced runs of adjacent elements,
// or the first runs if it is a stream. It keeps runs rather than single elements because Duva compresses adjacent list
// elements together.
type Builder struct {
	kind    rdb.Type
	mapType string // the name of the type, once all elements of a map have been read
	index   int64  // the memory of a vector set's index, likewise
	runs    []run  // the runs that are kept: every stride-th one, except for a stream
	stride  int
	current run
	ended   int // the number of runs before current

	elements      int64
	bytes, kept   int64 // total size of the elements passed to Add, and of those in runs
	long, longest int64
}

type run struct {
	items cache.Items
	bytes int64
}

const (
	runBytes     = 16 << 10
	elementBytes = 8 // approximate overhead per element
)

// Begin starts a new container.
func (b *Builder) Begin(kind rdb.Type) {
	b.current.items.Reset()
	*b = Builder{kind: kind, stride: 1, current: run{items: b.current.items}}
}

// Add adds a copy of an element.
func (b *Builder) Add(e *rdb.Element) {
	if b.current.bytes == 0 {
		b.current.items.AddContainer(0, nil, b.kind, 0, 0, 0)
	}
	size := int64(len(e.Text) + len(e.Value) + elementBytes)
	b.current.items.AddElement(e)
	b.current.bytes += size
	b.bytes += size
	b.elements++
	if b.current.bytes >= runBytes {
		b.endRun()
	}
}

// AddLong adds an element of more than LongestString bytes.
func (b *Builder) AddLong(length int64) {
	b.elements++
	b.long += length
	b.longest = max(b.longest, length)
}

func (b *Builder) endRun() {
	// A stream's elements refer to earlier ones, so none can be kept after a gap.
	afterGap := b.kind.Shape() == rdb.Stream && b.stride > 1
	if b.ended%b.stride == 0 && !afterGap {
		b.runs = append(b.runs, b.current)
		b.kept += b.current.bytes
		b.current = run{}
		b.thin(2 * maxPart)
	}
	b.current.items.Reset()
	b.current.bytes = 0
	b.ended++
}

// thin repeatedly drops half of the runs, until the rest fit in limit bytes or only one is left.
func (b *Builder) thin(limit int64) {
	for b.kept > limit && len(b.runs) > 1 {
		var half []run
		for i, r := range b.runs {
			stays := i%2 == 0
			if b.kind.Shape() == rdb.Stream {
				stays = i < len(b.runs)/2
			}
			if stays {
				half = append(half, r)
			} else {
				b.kept -= r.bytes
			}
		}
		b.runs = half
		b.stride *= 2
	}
}

// Part returns the Value for a container of the given length, treating the added elements as a sample of it.
func (b *Builder) Part(k *Key, length int64) *Value {
	if b.elements == 0 {
		return Unread(k)
	}
	v := b.container(k)
	v.extend(k, b.elements, length)
	return v
}

func (b *Builder) container(k *Key) *Value {
	if b.current.bytes > 0 {
		b.endRun()
	}
	if b.bytes+b.long > WholeBytes {
		// thin works by halving, so it may keep only half of its limit. Set the limit above ReadBytes to make up for
		// that.
		b.thin(k.ReadBytes() * 3 / 2)
	}
	v := &Value{scale: 1, long: float64(b.long), longest: b.longest, part: b.kept < b.bytes+b.long}
	if b.kept == 0 {
		return v
	}
	v.scale = float64(b.bytes) / float64(b.kept)
	v.items.AddContainer(k.DB.Number, []byte(k.Name), b.kind, 0, 0, 0)
	for _, r := range b.runs {
		c := r.items.Cursor()
		for c.Next(); c.NextElement(); {
			v.items.AddElement(&c.Element)
		}
	}
	return v
}

var errTwice = errors.New("a container has an element twice")

// read consumes the value of the item that r has just returned. skipped is what r.Skipped returned before that item.
func (b *Builder) read(r *rdb.Reader, item *rdb.Event, skipped int64) error {
	b.Begin(item.Type)
	b.bytes = int64(len(item.Value))
	if item.Module != nil {
		for _, field := range item.Module.Fields {
			b.bytes += int64(len(field.Bytes) + elementBytes)
		}
	}
	if r.Skipped() > skipped {
		b.AddLong(r.Skipped() - skipped)
	}
	for {
		skipped = r.Skipped()
		e, err := r.Element()
		if err == nil && item.Type == rdb.TypeMap {
			if b.mapType = cache.MapTypeName(&e); b.mapType == vectorset.Type.Name {
				b.index = int64(vectorset.IndexBytesOf(e.Value))
			}
		}
		switch {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		case e.Twice:
			return errTwice
		case r.Skipped() > skipped:
			b.AddLong(r.Skipped() - skipped)
		default:
			b.Add(&e)
		}
	}
}

// valueOf returns the Value that read has collected. It fails for a module value that Duva cannot store.
func (b *Builder) valueOf(k *Key, item *rdb.Event) (*Value, error) {
	v := &Value{scale: 1}
	switch {
	// A part of a map can't be loaded. Its entries are packed already, so their length is a good estimate.
	case item.Type == rdb.TypeMap && (b.long > 0 || b.bytes > WholeBytes):
		return &Value{scale: 1, part: true, long: float64(b.bytes + b.long + b.index), longest: b.longest}, nil
	case item.Type.Shape() != rdb.NoContainer:
		return b.container(k), nil
	case b.long > 0 || b.bytes > WholeBytes:
		return LongString(b.long + b.bytes), nil
	case item.Module != nil:
		return v, v.items.AddModule(k.DB.Number, []byte(k.Name), item.Module, 0)
	}
	v.items.Add(k.DB.Number, []byte(k.Name), item.Value, 0)
	return v, nil
}
