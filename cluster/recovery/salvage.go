package recovery

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"duva/cache"
	"duva/cluster/node"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// A damaged RDB file is salvaged in three ways, none of which modifies it. Checksums locate and correct one flipped bit
// in each block of keys, and then one damaged byte anywhere, even in a length field. For other damage, each compressed
// value or block with a bad checksum is skipped. If the next item cannot be found, the rest of the file is ignored.

// maxNamed is the number of lost keys that the report lists for each file; the rest are only counted. It also limits the
// number of blocks that are corrected.
const maxNamed = 1000

// salvage calls use with an RDB file built from the usable parts of file, and reports the damage.
func (r *recovery) salvage(file dump, name string, use func(io.Reader) error) (survey, error) {
	s := file.survey(&r.progress)
	correct := func(flips ...rdb.Flip) {
		for _, flip := range flips {
			r.problem("%s has a damaged byte at offset %d, which was corrected using the checksum: check the disk",
				name, flip.Offset)
		}
		file.File = correctedFile{file.File, flips}
		s = file.survey(&r.progress)
		s.corrected = s.intact()
	}
	if len(s.flips) > 0 {
		correct(s.flips...)
	}
	if !s.intact() {
		// A read error can be ignored here: it leaves the mask at 0, and the survey has already recorded it.
		if flip, _ := rdb.FlippedBits(r.progress.reading(file.whole())); flip.Mask != 0 {
			correct(flip)
		}
	}
	err := use(file.usable(s))
	// A corrupt length can make other bytes look like items, so retry with only the part before the first lost key.
	if err != nil && s.lost > 0 {
		s.usable, s.damage = s.beforeLoss, err
		err = use(file.usable(s))
	}
	for _, key := range s.named {
		r.problem("%s in %s was left out, because it or its compression dictionary is damaged", key, name)
	}
	if more := s.lost - len(s.named); more > 0 {
		r.problem("%d more keys or blocks of keys in %s were left out", more, name)
	}
	switch {
	case errors.Is(s.damage, rdb.ErrChecksum):
		r.problem("%s is damaged, so TTLs and uncompressed values may be wrong: %v", name, s.damage)
	case s.damage != nil:
		r.problem("only the first %d keys of %s can be read: %v", s.usable.keys, name, s.damage)
	}
	return s, err
}

// correctedFile is a file that has some bits inverted when it is read.
type correctedFile struct {
	vfs.File
	flips []rdb.Flip
}

// ReadAt implements io.ReaderAt.
func (f correctedFile) ReadAt(p []byte, from int64) (int, error) {
	n, err := f.File.ReadAt(p, from)
	for _, flip := range f.flips {
		if i := flip.Offset - from; 0 <= i && i < int64(n) {
			p[i] ^= flip.Mask
		}
	}
	return n, err
}

// prefix is the size of an initial section of a file, in bytes and in keys. It ends at a record boundary.
type prefix struct{ bytes, keys int64 }

// survey describes which parts of a file are usable.
type survey struct {
	usable     prefix
	beforeLoss prefix         // ends before the first lost key
	orphans    map[int64]bool // offsets of the intact pieces of a container that also has a damaged piece
	lost       int            // number of lost keys
	named      []string       // the first maxNamed lost keys
	flips      []rdb.Flip     // would correct damaged blocks
	lastLost   string
	damage     error // the error that stopped the reading
	corrected  bool  // the file is intact after corrections
}

func (s *survey) intact() bool { return s.damage == nil && s.lost == 0 }

// survey reads the whole file.
func (d dump) survey(p *progress) survey {
	s, in := survey{orphans: map[int64]bool{}}, d.parts(p.reading(d.whole()))
	var read prefix
	var open []int64 // offsets of the pieces read so far of a container that spans several items
	aligned := true  // a damaged item's length may be wrong, so only a later checksum proves that we're in sync
	for {
		e, err := in.next()
		if err == nil && len(open) > 0 && !e.Type.Stored() {
			err = fmt.Errorf("offset %d: a compressed value is missing its last part", e.Offset)
		}
		switch {
		case err != nil || e.Kind == rdb.KindEnd:
			if in.Offset() == d.size && (err == nil || errors.Is(err, rdb.ErrChecksum)) {
				s.usable = read
			}
			s.damage = err
			return s
		case e.Kind == rdb.KindLoss:
			s.lose(&e, open)
			open, aligned = nil, false
			continue
		case e.Type == rdb.TypeStoredPart:
			open = append(open, e.Offset)
			continue
		case e.Type == rdb.TypeStored || e.Kind == rdb.KindBlock:
			open, aligned = nil, true
			read.keys += int64(in.item.BlockKeys())
		}
		read.bytes = in.Offset()
		if e.Kind == rdb.KindItem {
			read.keys++
		}
		if aligned {
			s.usable = read
		}
	}
}

// lose records that an item is skipped. If the item is a piece of a container, earlier has the offsets of the previous
// pieces, which are skipped too.
func (s *survey) lose(e *rdb.Event, earlier []int64) {
	for _, offset := range earlier {
		s.orphans[offset] = true
	}
	if e.Loss != nil && e.Loss.Flip.Mask != 0 && len(s.flips) < maxNamed {
		s.flips = append(s.flips, e.Loss.Flip)
	}
	if s.lost == 0 {
		s.beforeLoss = s.usable
	}
	key := fmt.Sprintf("key %.1000q of database %d", e.Key, e.DB)
	if e.Type == rdb.TypeBlock { // the names of its keys can't be trusted
		key = fmt.Sprintf("the block of keys at offset %d", e.Offset)
	}
	if key == s.lastLost {
		return
	}
	s.lastLost = key
	s.lost++
	if len(s.named) < maxNamed {
		s.named = append(s.named, key)
	}
}

// usable returns an RDB file that contains the usable parts.
func (d dump) usable(s survey) io.Reader {
	var end bytes.Buffer
	if s.usable.bytes == 0 {
		end.Write(rdb.AppendHeader(nil, node.DumpHeader(0)))
	}
	_ = rdb.NewWriter(&end, false).Finish() // a bytes.Buffer never fails
	if s.lost == 0 {
		return io.MultiReader(io.NewSectionReader(d, 0, s.usable.bytes), &end)
	}
	return io.MultiReader(&lossFilter{survey: s, in: d.parts(d.whole()), original: bufio.NewReader(d.whole())}, &end)
}

// lossFilter reads a file, omitting its lost keys. It re-encodes the compressed items, because their dictionaries may
// be stored in items that it omits.
type lossFilter struct {
	survey
	in       *partReader
	original *bufio.Reader // a second reader of the same bytes
	stored   cache.StoredWriter
	part     io.LimitedReader // the unread remainder of the current part
}

// Read implements io.Reader.
func (f *lossFilter) Read(p []byte) (int, error) {
	for f.part.N == 0 {
		if err := f.advance(); err != nil {
			return 0, err
		}
	}
	return f.part.Read(p)
}

func (f *lossFilter) advance() error {
	from := f.in.Offset()
	if from >= f.usable.bytes {
		return io.EOF
	}
	e, err := f.in.next()
	if err != nil {
		return err
	}
	length := f.in.Offset() - from
	if e.Kind != rdb.KindLoss && e.Kind != rdb.KindBlock && !e.Type.Stored() {
		f.part = io.LimitedReader{R: f.original, N: length}
		return nil
	}
	var item []byte
	if c := f.in.item.Cursor(); !f.orphans[e.Offset] && c.Next() {
		item = f.stored.Append(nil, &rdb.Encoder{Use: e.Use}, &c)
	} else if f.in.item.BlockKeys() > 0 {
		item = f.stored.AppendBlock(nil, &f.in.item)
	}
	f.part = io.LimitedReader{R: bytes.NewReader(item), N: int64(len(item))}
	_, err = f.original.Discard(int(length))
	return err
}

// partReader reads a file that may be damaged, one part (an rdb.Event with its elements) at a time.
type partReader struct {
	*rdb.Reader
	stored cache.StoredReader
	item   cache.Items // holds the last part, if that was a usable compressed item or block
}

func (d dump) parts(content io.Reader) *partReader {
	o := rdb.Options{Size: d.size, Containers: true, Modules: cache.LoadsModule, Maps: cache.MapLoader,
		Stored: true, SkipDamaged: true}
	return &partReader{Reader: rdb.NewReader(content, o)}
}

// hold puts a compressed item or a block in r.item.
func (r *partReader) hold(e *rdb.Event) error {
	switch {
	case e.Kind == rdb.KindBlock:
		whole := cache.Layout{Shards: 1, Owners: 1}
		return r.stored.AddBlock(e, cache.BlockSource{}, &whole, func(int) *cache.Items { return &r.item })
	case e.Type.Stored():
		return r.stored.Add(&r.item, e)
	}
	return nil
}

// next reads a part with all its elements. A compressed item is returned as KindLoss if it is damaged or depends on a
// lost item.
func (r *partReader) next() (rdb.Event, error) {
	r.item.Clear()
	e, err := r.Next()
	if e.Kind == rdb.KindLoss || r.hold(&e) != nil {
		e.Kind = rdb.KindLoss
		r.stored.Skip()
	}
	if err == nil {
		err = visitElements(r.Reader, func(rdb.Element) {})
	}
	if err == io.EOF {
		err = nil
	}
	return e, err
}
