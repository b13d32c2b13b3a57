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

// A damaged RDB file has three remedies. The checksum of the file locates a single flipped bit, even in a length or a
// dictionary. After other damage, each compressed value with a wrong checksum is left out. If the next item cannot be
// found, the file ends there.

// mostNamed is the number of lost keys that the report names for a file. It counts the others.
const mostNamed = 1000

// salvage passes an RDB file with the usable parts of another one to use, and reports the damage.
func (r *recovery) salvage(file dump, name string, use func(io.Reader) error) (survey, error) {
	s := file.survey(&r.progress)
	if !s.intact() {
		// After an error of the disk there is no mask, and the survey has that error, too.
		if offset, mask, _ := rdb.FlippedBit(r.progress.reading(file.whole())); mask != 0 {
			r.problem("%s has a flipped bit at offset %d, which was corrected using the checksum: check the disk",
				name, offset)
			file.File = correctedFile{file.File, offset, mask}
			s = file.survey(&r.progress)
			s.corrected = s.intact()
		}
	}
	err := use(file.usable(s))
	if err != nil && s.lost > 0 { // a wrong length can make other bytes look like items
		s.usable, s.damage = s.beforeLoss, err
		err = use(file.usable(s))
	}
	for _, key := range s.named {
		r.problem("%s in %s was left out, because it or its compression dictionary is damaged", key, name)
	}
	if more := s.lost - len(s.named); more > 0 {
		r.problem("%d more keys in %s were left out", more, name)
	}
	switch {
	case errors.Is(s.damage, rdb.ErrChecksum):
		r.problem("%s is damaged, so TTLs and uncompressed values may be wrong: %v", name, s.damage)
	case s.damage != nil:
		r.problem("only the first %d keys of %s can be read: %v", s.usable.keys, name, s.damage)
	}
	return s, err
}

// correctedFile is a file whose reads have one bit inverted.
type correctedFile struct {
	vfs.File
	offset int64
	mask   byte
}

// ReadAt implements io.ReaderAt.
func (f correctedFile) ReadAt(p []byte, from int64) (int, error) {
	n, err := f.File.ReadAt(p, from)
	if i := f.offset - from; 0 <= i && i < int64(n) {
		p[i] ^= f.mask
	}
	return n, err
}

// prefix is the beginning of a file, up to the end of a key or of another part.
type prefix struct{ bytes, keys int64 }

// survey says which parts of a file can be used.
type survey struct {
	usable     prefix
	beforeLoss prefix         // ends before the first lost key
	orphans    map[int64]bool // the offsets of the intact items of containers that have a damaged one, too
	lost       int            // keys
	named      []string       // the first of them
	lastLost   string
	damage     error // that has ended the reading
	corrected  bool  // the file is intact after the correction of a bit
}

func (s *survey) intact() bool { return s.damage == nil && s.lost == 0 }

// survey reads the whole file.
func (d dump) survey(p *progress) survey {
	s, in := survey{orphans: map[int64]bool{}}, d.parts(p.reading(d.whole()))
	var read prefix
	var open []int64 // the offsets of the items of a container that lacks its last one
	aligned := true  // the damage of an item may be in its length, so only a later checksum shows that items follow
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
		case e.Type == rdb.TypeStored:
			open, aligned = nil, true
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

// lose notes an item that is left out, and the earlier items of its container.
func (s *survey) lose(e *rdb.Event, earlier []int64) {
	for _, offset := range earlier {
		s.orphans[offset] = true
	}
	if s.lost == 0 {
		s.beforeLoss = s.usable
	}
	key := fmt.Sprintf("key %.1000q of database %d", e.Key, e.DB)
	if key == s.lastLost {
		return
	}
	s.lastLost = key
	s.lost++
	if len(s.named) < mostNamed {
		s.named = append(s.named, key)
	}
}

// usable returns an RDB file with the usable parts.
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

// lossFilter reads a file without its lost keys. It encodes the compressed items anew, because their dictionaries may
// lie in items that it leaves out.
type lossFilter struct {
	survey
	in       *partReader
	original *bufio.Reader // the same bytes
	stored   cache.StoredWriter
	part     io.LimitedReader // the rest of the present part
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
	if e.Kind != rdb.KindLoss && !e.Type.Stored() {
		f.part = io.LimitedReader{R: f.original, N: length}
		return nil
	}
	if c := f.in.item.Cursor(); !f.orphans[e.Offset] && c.Next() {
		item := f.stored.Append(nil, &rdb.Encoder{Use: e.Use}, &c)
		f.part = io.LimitedReader{R: bytes.NewReader(item), N: int64(len(item))}
	}
	_, err = f.original.Discard(int(length))
	return err
}

// partReader reads the parts of a file that may be damaged.
type partReader struct {
	*rdb.Reader
	stored cache.StoredReader
	item   cache.Items // has the last part if that is a usable compressed item
}

func (d dump) parts(content io.Reader) *partReader {
	o := rdb.Options{Size: d.size, Containers: true, Modules: cache.LoadsModule, Stored: true, SkipDamaged: true}
	return &partReader{Reader: rdb.NewReader(content, o)}
}

// next reads a part with all its elements. A compressed item is a KindLoss if it is damaged, or needs a lost one.
func (r *partReader) next() (rdb.Event, error) {
	r.item.Clear()
	e, err := r.Next()
	if e.Kind == rdb.KindLoss || e.Type.Stored() && r.stored.Add(&r.item, &e) != nil {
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
