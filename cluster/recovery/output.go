package recovery

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"duva/cluster/backup"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

const temporarySuffix, rewrittenSuffix = ".tmp", ".2.tmp"

// output is the RDB file being written. It has a temporary name until commit. Only its owner can read it and its
// manifest.
type output struct {
	path    string // absolute
	name    string
	suffix  string // of the temporary name
	disk    vfs.Disk
	file    vfs.File // nil after commit
	writer  *rdb.Writer
	header  []byte
	version int // the highest RDB version among the included files
}

// createOutput creates the output file, unless that would modify one of dirs or overwrite an unrelated file.
func createOutput(path string, dirs []string) (*output, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	parent, err := filepath.EvalSymlinks(filepath.Dir(path))
	if err != nil {
		return nil, fmt.Errorf("--recover: %w", err)
	}
	for _, dir := range dirs {
		if contains(dir, parent) {
			return nil, fmt.Errorf("--recover: %s is inside %s, which must not be modified: write the file somewhere "+
				"else", path, dir)
		}
	}
	o := &output{path: path, name: filepath.Base(path), disk: vfs.Private(vfs.OS(parent)), version: rdb.Version}
	if name := o.foreignFile(); name != "" {
		return nil, fmt.Errorf("--recover: %s already exists: delete it, or choose another name",
			filepath.Join(parent, name))
	}
	if err := o.open(temporarySuffix); err != nil {
		return nil, err
	}
	return o, nil
}

// open creates the temporary file.
func (o *output) open(suffix string) error {
	_ = o.disk.RemoveAbandoned(o.name + suffix) // if it remains, OpenNew fails
	file, err := o.disk.OpenNew(o.name+suffix, o.name)
	if err != nil {
		return fmt.Errorf("--recover: %w", err)
	}
	o.suffix, o.file, o.writer = suffix, file, rdb.NewWriter(io.NewOffsetWriter(file, 0), false)
	return nil
}

// rewrite replaces everything written so far with a file of the given version, which convert derives from it.
func (o *output) rewrite(version int, p *progress, convert func(io.Writer, io.Reader) error) error {
	const signature = len("REDIS0000")
	old := *o
	if err := old.writer.Finish(); err != nil {
		return err
	}
	if err := o.open(rewrittenSuffix); err != nil {
		return err
	}
	defer old.close()
	head := slices.Clone(old.header[:signature])
	rdb.SetVersion(head, old.version)
	rest := io.NewSectionReader(old.file, int64(signature), old.writer.Bytes()-int64(signature))
	if err := o.begin(head); err != nil {
		return err
	}
	err := o.include(func(w io.Writer) error { return convert(w, io.MultiReader(bytes.NewReader(head), rest)) }, p)
	o.version = version
	return err
}

// contains reports whether the path inner is dir or lies below it. That path must be absolute and free of symlinks.
func contains(dir, inner string) bool {
	a, errA := os.Stat(dir)
	b, errB := os.Stat(inner)
	above := filepath.Dir(inner)
	return errA == nil && errB == nil && os.SameFile(a, b) || above != inner && contains(dir, above)
}

// foreignFile returns the name of a file that would be overwritten and is not the output of an earlier run, or "".
func (o *output) foreignFile() string {
	text, err := vfs.ReadFile(o.disk, backup.ManifestOf(o.name), backup.MaxManifestBytes)
	_, scheduled := backup.ParseName(o.name)
	if !errors.Is(err, fs.ErrNotExist) && (scheduled || !backup.Describes(o.name, text)) {
		return backup.ManifestOf(o.name)
	}
	earlier, _ := backup.ParseManifestOf(o.name, text) // without a manifest, only an empty file may be replaced
	if info, err := o.disk.Stat(o.name); err == nil && (info.Dir || info.Size != earlier.Bytes) {
		return o.name
	}
	return ""
}

func (o *output) begin(header []byte) error {
	o.header = header
	_, err := o.writer.Write(header)
	return err
}

// include appends the contents of the RDB file that write produces.
func (o *output) include(write func(io.Writer) error, p *progress) error {
	part := o.writer.Include()
	if err := write(io.MultiWriter(part, p.counting("written"))); err != nil {
		return fmt.Errorf("write %s: %w", o.path, err)
	}
	o.version = max(o.version, part.Version())
	return part.Close()
}

// commit finishes the file and writes its manifest. The manifest holds the ACL users, so it is put in place first: a
// server must not find the RDB file without it. dir is one of the recovered directories. When run as root, commit gives
// both files to the owner of dir.
func (o *output) commit(keys int64, setup backup.Setup, dir string) error {
	m, err := o.seal()
	if err != nil {
		return err
	}
	m.File, m.Keys, m.Setup = o.name, keys, setup
	text, err := json.Marshal(m)
	if err == nil {
		err = vfs.WriteFile(o.disk, backup.ManifestOf(o.name), text)
	}
	if err == nil {
		handOver(o.path+o.suffix, dir)
		handOver(backup.ManifestOf(o.path), dir)
		err = o.disk.Rename(o.name+o.suffix, o.name)
	}
	if err != nil {
		return err
	}
	err, o.file = o.file.Close(), nil
	return errors.Join(err, o.disk.SyncDir("."))
}

// seal writes the final RDB version and checksum, and returns the file's size and SHA-256. This takes a second pass
// over the file, because the version is only known now, and both checksums cover it.
func (o *output) seal() (m backup.Manifest, err error) {
	header, size := int64(len(o.header)), o.writer.Bytes()
	if err := o.writer.Finish(); err != nil {
		return m, err
	}
	hash := sha256.New()
	w := rdb.NewWriter(io.MultiWriter(io.NewOffsetWriter(o.file, 0), hash), true)
	rdb.SetVersion(o.header, o.version)
	_, _ = w.Write(o.header) // later calls return the same error
	_, err = io.Copy(w, io.NewSectionReader(o.file, header, size-header))
	if err == nil {
		err = w.Finish()
	}
	if err == nil {
		err = o.file.Sync()
	}
	return backup.Manifest{Bytes: w.Bytes(), SHA256: hex.EncodeToString(hash.Sum(nil))}, err
}

// close deletes the file unless it is complete.
func (o *output) close() {
	if o.file != nil {
		o.file.Close()
		_ = o.disk.Remove(o.name + o.suffix) // if this fails, the next run removes it
	}
}
