package node

import (
	"errors"
	"fmt"
	"io/fs"

	"duva/cache/script"
	"duva/cluster/node/indexset"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// definitionSet is an immutable set of definitions.
type definitionSet interface {
	*script.Libraries | *indexset.Set
}

// definitionStore persists one kind of definitions on a standalone server: function libraries or search indexes. These
// are not keys, so they are not in the write-ahead log, and a crash would lose them. A server with a log therefore
// keeps them in a file next to it, and writes each change to disk before it takes effect. Without a log, they are only
// stored in the RDB file.
type definitionStore[T definitionSet] struct {
	what     string // for error messages
	file     string
	maxBytes int64 // a larger file is treated as damaged

	get    func(*Node) T
	set    func(*Node, T)
	encode func(*Node, T) []byte
	decode func(*Node, []byte) (T, error)
}

// libraryStore stores function libraries in the FUNCTION DUMP format.
var libraryStore = definitionStore[*script.Libraries]{
	what: "the libraries", file: datadir.Functions, maxBytes: 2 * script.MaxLibraryBytes,
	get:    (*Node).Libraries,
	set:    (*Node).storeLibraries,
	encode: func(_ *Node, all *script.Libraries) []byte { return dumpLibraries(all) },
	decode: func(n *Node, payload []byte) (*script.Libraries, error) {
		libraries, err := n.parseLibraries(payload)
		if err != nil {
			return nil, err
		}
		return new(script.Libraries).With(libraries, false)
	},
}

// indexStore stores index definitions as an RDB file without keys.
var indexStore = definitionStore[*indexset.Set]{
	what: "the definitions of the indexes", file: datadir.Indexes, maxBytes: 2 * indexset.MaxBytes,
	get:    func(n *Node) *indexset.Set { return n.indexes.set.Load() },
	set:    (*Node).SetIndexes,
	encode: func(n *Node, all *indexset.Set) []byte { return all.File(DumpHeader(n.sys.NowMillis())) },
	decode: func(_ *Node, file []byte) (*indexset.Set, error) { return indexset.ParseFile(file) },
}

// change is like apply, but calls done with the result. If there is a log, it runs asynchronously, because the node
// actor must not block on the disk.
func (s *definitionStore[T]) change(n *Node, change func(T) (T, error), done func(error)) {
	if !n.journaled() {
		done(s.apply(n, change))
		return
	}
	n.withFiles(func() { done(s.apply(n, change)) }, done)
}

// apply replaces the definitions with the result of change. If there is a log, it writes them to disk first.
func (s *definitionStore[T]) apply(n *Node, change func(T) (T, error)) error {
	next, err := change(s.get(n))
	if err != nil {
		return err
	}
	if n.journaled() {
		err = s.write(n, next)
	}
	if err != nil {
		n.ports.Logger.Error("cannot save "+s.what+" to disk; they are unchanged", "error", err)
		return errors.New(s.what + " cannot be written to the disk: see the log of the server")
	}
	s.set(n, next)
	n.memory.library.Add(1)
	return nil
}

func (s *definitionStore[T]) write(n *Node, all T) error {
	return vfs.WriteFile(n.ports.Disk, s.file, s.encode(n, all))
}

// read loads the file, if there is one.
func (s *definitionStore[T]) read(n *Node) error {
	content, err := vfs.ReadFile(n.ports.Disk, s.file, s.maxBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var all T
	if err == nil {
		all, err = s.decode(n, content)
	}
	if err != nil {
		return fmt.Errorf("the file %s: %w", s.file, err)
	}
	s.set(n, all)
	return nil
}

// openDefinitions loads the definitions that belong to the log. A new log gets its definitions from the RDB file, like
// its keys, so in that case it deletes any files left behind by an earlier log.
func (n *Node) openDefinitions() error {
	if !n.ports.Journal.Complete() {
		return n.removeDefinitions()
	}
	return errors.Join(libraryStore.read(n), indexStore.read(n))
}

func (n *Node) removeDefinitions() error {
	for _, file := range []string{libraryStore.file, indexStore.file} {
		err := n.ports.Disk.Remove(file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("delete the file %s of an earlier log: %w", file, err)
		}
	}
	return n.ports.Disk.SyncDir(".")
}
