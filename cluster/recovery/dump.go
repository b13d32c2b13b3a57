package recovery

import (
	"fmt"
	"io"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/node"
	"duva/persist/datadir"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// dump is an open RDB file.
type dump struct {
	vfs.File
	size int64
}

// openDump wraps the results of an Open call in a dump.
func openDump(file vfs.File, err error) (dump, error) {
	if err != nil {
		return dump{}, err
	}
	size, err := file.Size()
	if err != nil {
		file.Close()
	}
	return dump{File: file, size: size}, err
}

func (d dump) whole() io.Reader { return io.NewSectionReader(d, 0, d.size) }

// maxFields is the number of auxiliary fields that headOf examines. A snapshot may have any number of further fields.
const maxFields = 16

// headOf reads an RDB file's header. It returns the latest time at which the save can have begun, or never if that is
// unknown, and the number of writes not yet sent to their origins.
func headOf(file io.Reader) (began cache.Millis, unsent int) {
	in, began := rdb.NewReader(file, rdb.Options{}), never
	for range maxFields {
		e, err := in.Next()
		if err != nil || e.Kind != rdb.KindAux {
			break
		}
		number, err := strconv.ParseInt(string(e.Value), 10, 64)
		switch name := string(e.Key); {
		case err != nil:
		case name == "ctime":
			began = number*1000 + 999
		case name == datadir.TimeField:
			began = number
		case name == "duva-unsent":
			unsent = int(number)
		}
	}
	return began, unsent
}

// timeOf returns a snapshot's time, or never if it is unknown.
func (d *directory) timeOf(snapshot string) cache.Millis {
	file, err := openDump(d.archive.Open(snapshot))
	if err != nil {
		return never
	}
	defer file.Close()
	began, _ := headOf(file.whole())
	return began
}

// copyDump recovers a server that has no write-ahead log, by copying its RDB file.
func (r *recovery) copyDump(d *directory, out *output) error {
	name := r.Config.DBFilename
	file, err := openDump(d.disk.Open(name, vfs.Read))
	if err != nil {
		return err
	}
	defer file.Close()
	began, unsent := headOf(file.whole())
	switch {
	case r.until < began && began == never:
		return fmt.Errorf("%s has no write-ahead log, and it is not known when %s was saved: omit --until", d.path,
			name)
	case r.until < began:
		return r.outOfReach(began)
	}
	r.note("%s has no write-ahead log, so the keys come from its last RDB save.", d.path)
	if err := out.begin(rdb.AppendHeader(nil, node.DumpHeader(time.Now().UnixMilli()))); err != nil {
		return err
	}
	found, err := r.salvage(file, name+" in "+d.path, func(content io.Reader) error {
		return out.include(func(w io.Writer) error {
			return decompress(w, content, r.Config.RDBCompression)
		}, &r.progress)
	})
	if !found.intact() {
		r.problem("%s has a damaged file, so keys may be missing or wrong", d.path)
	}
	r.rows = []row{{shard: node.Whole, slots: allSlots, from: d.path, keys: found.usable.keys, unsent: unsent,
		lastWrite: began, roughly: true}}
	return err
}

// mentionDump tells the operator about an RDB file next to a damaged log. Only the operator can choose between the two,
// because the RDB file may contain keys that were later changed or deleted.
func (r *recovery) mentionDump(d *directory) {
	file, err := openDump(d.disk.Open(r.Config.DBFilename, vfs.Read))
	if err != nil {
		return
	}
	defer file.Close()
	began, _ := headOf(file.whole())
	r.note("%s also contains %s, which was not used and may have the missing keys. Time of that save: %s.",
		d.path, r.Config.DBFilename, row{lastWrite: began}.lastWriteText())
}
