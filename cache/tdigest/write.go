package tdigest

import (
	"cmp"
	"math"
	"slices"

	"duva/cache/internal/sketch"
	"duva/cache/module"
	"duva/resp"
)

const (
	errExists          sketch.Error = "ERR T-Digest: key already exists"
	errNoKey           sketch.Error = "ERR T-Digest: key does not exist"
	errKeyword         sketch.Error = "ERR T-Digest: wrong keyword"
	errCompression     sketch.Error = "ERR T-Digest: error parsing compression parameter"
	errCompressionLow  sketch.Error = "ERR T-Digest: compression parameter needs to be a positive integer"
	errCompressionHigh sketch.Error = "ERR T-Digest: compression parameter must be at most 5000000"
	errAddedValue      sketch.Error = "ERR T-Digest: error parsing val parameter"
	errInfinite        sketch.Error = "ERR T-Digest: val parameter needs to be a finite number"
	errOverflow        sketch.Error = "ERR T-Digest: overflow detected: the digest would have too many observations"
	errKeyCount        sketch.Error = "ERR T-Digest: error parsing numkeys"
	errNoSources       sketch.Error = "ERR T-Digest: numkeys needs to be a positive integer"
	errMergeArity      sketch.Error = "ERR wrong number of arguments for 'tdigest.merge' command"
)

// Create runs TDIGEST.CREATE.
func Create(c *module.Call) {
	compression, err := uint32(defaultCompression), sketch.Error("")
	switch options := c.Args[2:]; {
	case len(options) == 0:
	case len(options) != 2:
		err = "ERR wrong number of arguments for 'tdigest.create' command"
	case !module.Is(options[0], "compression"):
		err = errKeyword
	default:
		compression, err = parseCompression(options[1])
	}
	switch v, ok := c.Open(0, Type); {
	case !ok:
	case v.Exists():
		sketch.Failed(c, errExists)
	case !sketch.Failed(c, err):
		reset(c, v, compression)
	}
}

func parseCompression(arg []byte) (uint32, sketch.Error) {
	switch n, ok := resp.ParseInt(arg); {
	case !ok:
		return 0, errCompression
	case n < 1:
		return 0, errCompressionLow
	case n > maxCompression:
		return 0, errCompressionHigh
	default:
		return uint32(n), ""
	}
}

// Reset runs TDIGEST.RESET.
func Reset(c *module.Call) {
	var d digest
	if d.open(c, 0) {
		reset(c, d.v, d.compression)
	}
}

func reset(c *module.Call, v module.Value, compression uint32) {
	h, scratch := emptyHeader(compression), c.Scratch()
	*scratch = h.appendTo(*scratch)
	v.Set(*scratch)
	c.Reply.OK()
}

// Add runs TDIGEST.ADD.
func Add(c *module.Call) {
	var d digest
	if !d.open(c, 0) {
		return
	}
	args := c.Args[2:]
	merges := int(d.unmerged)+len(args) > d.maxUnmerged()
	if merges && !sketch.Begin(c, d.work()+2*int64(len(args))) {
		return
	}
	w := workspaceOf(c)
	if sketch.Failed(c, w.parse(c, args, parseAdded)) {
		return
	}
	if d.weight+float64(len(args)) > maxWeight {
		sketch.Failed(c, errOverflow)
		return
	}
	for _, x := range w.values {
		d.min, d.max = min(d.min, x), max(d.max, x)
	}
	if merges {
		d.merge(c, w)
	} else {
		d.insert(c, w.values)
	}
	c.Reply.OK()
}

// parse reads arguments into w.values.
func (w *workspace) parse(c *module.Call, args [][]byte, parse func([]byte) (float64, sketch.Error)) sketch.Error {
	w.values = slices.Grow(w.values[:0], len(args))
	for i, arg := range args {
		x, err := parse(arg)
		if err != "" {
			return err
		}
		if w.values = append(w.values, x); i%pauseStep == pauseStep-1 {
			c.Pause(pauseStep / 2)
		}
	}
	return ""
}

func parseAdded(arg []byte) (float64, sketch.Error) {
	switch x, ok := module.ParseFloat(arg); {
	case !ok:
		return 0, errAddedValue
	case math.IsInf(x, 0):
		return 0, errInfinite
	case x == 0: // -0 and 0 are equal, so their order would depend on the sorting algorithm
		return 0, ""
	default:
		return x, ""
	}
}

// insert adds values to the unmerged ones.
func (d *digest) insert(c *module.Call, values []float64) {
	slices.Sort(values)
	view, start := sketch.ViewOf(c, d.v), headerBytes+centroidBytes*int(d.merged)
	old := centroids(view.Slice(start, centroidBytes*int(d.unmerged)))
	kept := centroidBytes * old.search(values[0])
	scratch := c.Scratch()
	moved, old := centroids(*scratch), old[kept:]
	for _, x := range values {
		n := centroidBytes * old.search(x)
		moved, old = append(moved, old[:n]...).with(centroid{x, 1}), old[n:]
	}
	*scratch = append(moved, old...)
	d.unmerged, d.weight = d.unmerged+uint32(len(values)), d.weight+float64(len(values))
	if length := d.length(); length > view.Len() {
		view.Resize(min(length+length/4, start+centroidBytes*d.maxUnmerged()))
	}
	view.Write(0, d.appendTo(make([]byte, 0, headerBytes)))
	view.Write(start+kept, *scratch)
	view.Spend(len(values) + len(*scratch)/sketch.BytesPerWork)
}

// merge merges w.values and the unmerged values into the centroids.
func (d *digest) merge(c *module.Call, w *workspace) {
	b := builder{header: d.header, w: w}
	var unmerged centroids
	b.list, unmerged = d.lists(d.v.Bytes())
	b.unmerged, b.weight = 0, d.weight-float64(d.unmerged)
	for values := w.values; len(values) > 0; unmerged = nil {
		// Each pass reads all centroids, so it takes at least as many values.
		n := min(len(values), max(b.list.len(), minPass))
		w.source = sorted(c, w.source, values[:n], unmerged)
		b.add(c, w.source, float64(w.source.len()))
		values = values[n:]
	}
	b.store(c, d.v)
}

// minPass is the number of values of a large batch that are merged at once.
const minPass = 512

// sorted returns the union of values and list, in the memory of dst. It reorders values.
func sorted(c *module.Call, dst centroids, values []float64, list centroids) centroids {
	sortValues(c, values)
	dst = sketch.Grow(dst[:0], len(list)+centroidBytes*len(values))
	for _, x := range values {
		for len(list) > 0 && float(list) < x {
			dst, list = dst.with(list.first()), list[centroidBytes:]
		}
		dst = dst.with(centroid{x, 1})
	}
	return append(dst, list...)
}

// sortValues sorts a slice, and pauses in proportion to its length.
func sortValues(c *module.Call, values []float64) {
	if len(values) <= 4*pauseStep {
		slices.Sort(values)
		c.Pause(len(values))
		return
	}
	left, right := slices.Clone(values[:len(values)/2]), values[len(values)/2:]
	sortValues(c, left)
	sortValues(c, right)
	for i := 0; len(left) > 0; i++ { // what remains of right is already in place
		if len(right) > 0 && right[0] < left[0] {
			values[i], right = right[0], right[1:]
		} else {
			values[i], left = left[0], left[1:]
		}
	}
	c.Pause(len(values) / centroidsPerWork)
}

// mergeOptions holds the arguments of TDIGEST.MERGE.
type mergeOptions struct {
	sources     int
	compression uint32 // 0 if it is not specified
	override    bool
}

func parseMerge(args [][]byte) (o mergeOptions, err sketch.Error) {
	switch n, ok := resp.ParseInt(args[0]); {
	case !ok:
		return o, errKeyCount
	case n < 1:
		return o, errNoSources
	case n >= int64(len(args)):
		return o, errMergeArity
	default:
		o.sources = int(n)
	}
	for rest := args[1+o.sources:]; len(rest) > 0 && err == ""; rest = rest[1:] {
		switch {
		case module.Is(rest[0], "override"):
			o.override = true
		case !module.Is(rest[0], "compression"):
			err = errKeyword
		case len(rest) == 1:
			err = errMergeArity
		default:
			rest = rest[1:]
			o.compression, err = parseCompression(rest[0])
		}
	}
	return o, err
}

// Merge runs TDIGEST.MERGE.
func Merge(c *module.Call) {
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	o, err := parseMerge(c.Args[2:])
	if sketch.Failed(c, err) {
		return
	}
	first, oldLength := 1, v.Len() // first is the first key whose centroids count
	if v.Exists() && !o.override {
		first = 0
	}
	var d digest
	var compression uint32
	var count, longest int64
	for key := first; key <= o.sources; key++ {
		if !d.open(c, key) {
			return
		}
		if key == 0 || first == 1 {
			compression = max(compression, d.compression)
		}
		count, longest = count+int64(d.merged+d.unmerged), max(longest, int64(d.length()))
	}
	b := builder{header: emptyHeader(cmp.Or(o.compression, compression))}
	most := min(count, int64(b.capacity())) // centroids in the result
	length := headerBytes + centroidBytes*int(most)
	if !sketch.Begin(c, (count+int64(o.sources)*(most+centroidsPerWork))/centroidsPerWork) ||
		!c.Takes(4*length+3*int(longest), max(length-oldLength, 0)) {
		return
	}
	b.w = workspaceOf(c)
	for key := first; key <= o.sources; key++ {
		if d.open(c, key); b.weight+d.weight > maxWeight {
			sketch.Failed(c, errOverflow)
			return
		}
		b.min, b.max = min(b.min, d.min), max(b.max, d.max)
		b.add(c, d.compressed(d.v.Bytes(), &b.w.source, c), d.weight)
	}
	v, _ = c.Find(0, Type)
	b.store(c, v)
	c.Reply.OK()
}
