package vfs

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// Sim is a disk in memory for tests. As on a real disk, the data that a process sees may be lost in a power cut until
// they are durable:
//
//	visible names     the durable names, with the later operations on directories
//	visible content   the durable content of a file, with the later writes, in pages of 4 KiB
//
// Sync and SyncDir make the visible data durable. If one of them fails, each pending change becomes durable, is lost or
// is torn, as Pick decides. Reads still show all of them, and no later sync writes them.
//
// All choices come from one Pick, so the same seed gives the same run. A Sim belongs to one goroutine.
type Sim struct {
	Faults Faults
	Watch  func(n int, op, name string) // if not nil, called before each operation

	pick    Pick
	names   map[string]*node // the visible names
	durable map[string]*node // the durable names
	pending []nameOp
	dirs    map[string]bool
	locks   map[string]int // number of the lock, by its name
	locked  int            // number of locks so far
	life    int            // incremented by Kill and PowerCut, which close all earlier handles
	handles []*simFile     // all open files, in the order of opening
	off     bool           // the power is off, after a crash
	ops     int
}

// nameOp is an operation on a directory that is not durable yet: node gets the name to and loses the name from. Either
// may be "".
type nameOp struct {
	dir, from, to string
	node          *node
}

// do applies the operation to a set of names, from which an earlier operation may have been lost.
func (o nameOp) do(names map[string]*node) {
	switch {
	case o.to == "":
		delete(names, o.from)
	case o.from != "" && names[o.from] == o.node:
		delete(names, o.from)
	}
	if o.to != "" {
		names[o.to] = o.node
	}
}

// NewSim returns a disk with the durable content of an image; nil means an empty disk.
func NewSim(image *Image, faults Faults, pick Pick) *Sim {
	s := &Sim{Faults: faults, pick: pick}
	if image == nil {
		image = &Image{}
	}
	s.load(image)
	return s
}

func (s *Sim) load(image *Image) {
	s.names, s.pending, s.locks = map[string]*node{}, nil, map[string]int{}
	for name, content := range image.files {
		s.names[name] = newNode(content)
	}
	s.durable = maps.Clone(s.names)
	s.dirs = map[string]bool{".": true}
	maps.Copy(s.dirs, image.dirs)
}

// Ops returns the number of operations so far. Only operations that read or change the disk count.
func (s *Sim) Ops() int { return s.ops }

// begin counts an operation and returns its fault.
func (s *Sim) begin(op, name string) (Kind, error) {
	if s.off {
		return 0, &fs.PathError{Op: op, Path: name, Err: ErrPowerOff}
	}
	s.ops++
	if s.Watch != nil {
		s.Watch(s.ops, op, name)
	}
	kind := s.Faults.draw(s.ops, op, s.pick)
	if kind == Crash {
		s.off = true
	}
	return kind, nil
}

// end returns the error that a fault causes.
func end(kind Kind, op, name string) error {
	switch kind {
	case Crash:
		return &fs.PathError{Op: op, Path: name, Err: ErrPowerOff}
	case IOError:
		return &fs.PathError{Op: op, Path: name, Err: ErrIO}
	case NoSpace:
		return &fs.PathError{Op: op, Path: name, Err: ErrNoSpace}
	}
	return nil
}

// changes runs an operation that takes effect as a whole or not at all.
func (s *Sim) changes(op, name string, effect func()) error {
	kind, err := s.begin(op, name)
	if err != nil {
		return err
	}
	if kind == 0 || kind == Crash { // after a crash the effect is pending, so it may survive
		effect()
	}
	return end(kind, op, name)
}

func (s *Sim) queue(op nameOp) {
	op.do(s.names)
	s.pending = append(s.pending, op)
}

func (s *Sim) Open(name string, mode Mode) (File, error) {
	if err := check("open", name); err != nil {
		return nil, err
	}
	n := s.names[name]
	if err := s.absent("open", name, n != nil || mode == Create); err != nil {
		return nil, err
	}
	if mode == Create {
		err := s.changes("create", name, func() {
			if n != nil {
				n.resize(0)
				return
			}
			n = newNode(nil)
			s.queue(nameOp{dir: path.Dir(name), to: name, node: n})
		})
		if err != nil {
			return nil, err
		}
	}
	return s.handle(simFile{node: n, name: name, writes: mode != Read}), nil
}

// handle adds an open file.
func (s *Sim) handle(f simFile) File {
	f.s, f.life = s, s.life
	s.handles = append(s.handles, &f)
	return &f
}

// OpenNew ignores model, because a simulated file has neither permissions nor an owner.
func (s *Sim) OpenNew(name, model string) (File, error) {
	if err := errors.Join(check("create", name), check("create", model)); err != nil {
		return nil, err
	}
	if s.names[name] != nil || s.dirs[name] {
		return nil, &fs.PathError{Op: "create", Path: name, Err: fs.ErrExist}
	}
	if err := s.absent("create", name, true); err != nil {
		return nil, err
	}
	n := newNode(nil)
	if err := s.changes("create", name, func() { s.queue(nameOp{dir: path.Dir(name), to: name, node: n}) }); err != nil {
		return nil, err
	}
	return s.handle(simFile{node: n, name: name, writes: true, holds: true}), nil
}

func (s *Sim) RemoveAbandoned(name string) error {
	if n := s.names[name]; slices.ContainsFunc(s.handles, func(f *simFile) bool { return f.node == n && f.holds }) {
		return &fs.PathError{Op: "remove", Path: name, Err: ErrLocked}
	}
	return s.Remove(name)
}

// Handles returns the current name of the file behind each open handle, sorted. For a deleted file it returns the name
// at its opening, followed by Deleted, like /proc/self/fd in Linux.
func (s *Sim) Handles() []string {
	present := map[*node]string{}
	for name, n := range s.names {
		present[n] = name
	}
	all := make([]string, 0, len(s.handles))
	for _, f := range s.handles {
		name, ok := present[f.node]
		if !ok {
			name = f.name + Deleted
		}
		all = append(all, name)
	}
	slices.Sort(all)
	return all
}

// Leaks returns the open files that an idle process does not need: deleted files, and files that are open more than
// once. Their names are those of Handles.
func (s *Sim) Leaks() (all []string) {
	handles := s.Handles()
	for i, name := range handles {
		if strings.HasSuffix(name, Deleted) || i > 0 && name == handles[i-1] {
			all = append(all, name)
		}
	}
	return all
}

// Deleted is the end of the names of deleted files in Sim.Handles.
const Deleted = " (deleted)"

// Used returns the size of all files. A deleted file counts until its last handle is closed.
func (s *Sim) Used() (bytes int64) {
	counted := map[*node]bool{}
	count := func(n *node) {
		if !counted[n] {
			counted[n] = true
			bytes += n.view.size
		}
	}
	for _, n := range s.names {
		count(n)
	}
	for _, f := range s.handles {
		count(f.node)
	}
	return bytes
}

// absent returns an error if the name is a directory, if its directory is missing, or if exists is false.
func (s *Sim) absent(op, name string, exists bool) error {
	err := error(nil)
	switch {
	case s.off:
		err = ErrPowerOff
	case s.dirs[name]:
		err = fs.ErrInvalid
	case !exists || !s.dirs[path.Dir(name)]:
		err = fs.ErrNotExist
	default:
		return nil
	}
	return &fs.PathError{Op: op, Path: name, Err: err}
}

func (s *Sim) Rename(from, to string) error {
	if err := checkRename(from, to); err != nil {
		return err
	}
	n := s.names[from]
	if err := s.absent("rename", from, n != nil); err != nil {
		return err
	}
	return s.changes("rename", from, func() {
		if from != to {
			s.queue(nameOp{path.Dir(from), from, to, n})
		}
	})
}

func (s *Sim) Remove(name string) error {
	if err := check("remove", name); err != nil {
		return err
	}
	n := s.names[name]
	if err := s.absent("remove", name, n != nil); err != nil {
		return err
	}
	return s.changes("remove", name, func() { s.queue(nameOp{dir: path.Dir(name), from: name, node: n}) })
}

func (s *Sim) List(dir string) ([]Info, error) {
	if err := s.checkDir("list", dir); err != nil {
		return nil, err
	}
	all := []Info{}
	for name := range s.dirs {
		if name != "." && path.Dir(name) == dir {
			all = append(all, Info{Name: path.Base(name), Dir: true})
		}
	}
	for name, n := range s.names {
		if path.Dir(name) == dir {
			all = append(all, Info{Name: path.Base(name), Size: n.view.size})
		}
	}
	slices.SortFunc(all, func(a, b Info) int { return strings.Compare(a.Name, b.Name) })
	return all, nil
}

func (s *Sim) Stat(name string) (Info, error) {
	if err := check("stat", name); err != nil {
		return Info{}, err
	}
	if s.dirs[name] && !s.off {
		return Info{Name: path.Base(name), Dir: true}, nil
	}
	n := s.names[name]
	if err := s.absent("stat", name, n != nil); err != nil {
		return Info{}, err
	}
	return Info{Name: path.Base(name), Size: n.view.size}, nil
}

func (s *Sim) checkDir(op, dir string) error {
	if err := check(op, dir); err != nil {
		return err
	}
	if s.off {
		return &fs.PathError{Op: op, Path: dir, Err: ErrPowerOff}
	}
	if !s.dirs[dir] {
		return &fs.PathError{Op: op, Path: dir, Err: fs.ErrNotExist}
	}
	return nil
}

func (s *Sim) MakeDir(dir string) error {
	if err := check("mkdir", dir); err != nil {
		return err
	}
	for at := dir; at != "."; at = path.Dir(at) {
		if s.names[at] != nil {
			return &fs.PathError{Op: "mkdir", Path: dir, Err: fs.ErrExist}
		}
	}
	return s.changes("mkdir", dir, func() {
		if s.off && s.pick(2) == 1 {
			return
		}
		for at := dir; at != "."; at = path.Dir(at) {
			s.dirs[at] = true
		}
	})
}

func (s *Sim) SyncDir(dir string) error {
	if err := s.checkDir("syncdir", dir); err != nil {
		return err
	}
	kind, err := s.begin("syncdir", dir)
	if err != nil {
		return err
	}
	if kind != Crash { // a crash during SyncDir leaves the operations pending
		s.settle(dir, func() bool { return kind == 0 || s.pick(2) == 0 })
	}
	return end(kind, "syncdir", dir)
}

// settle ends the pending operations on a directory. Those for which survives returns true become durable.
func (s *Sim) settle(dir string, survives func() bool) {
	left := s.pending[:0]
	for _, op := range s.pending {
		switch {
		case op.dir != dir:
			left = append(left, op)
		case survives():
			op.do(s.durable)
		}
	}
	s.pending = left
}

func (s *Sim) Lock(name string) (func() error, error) {
	if err := check("lock", name); err != nil {
		return nil, err
	}
	if err := s.absent("lock", name, true); err != nil && (name != "." || s.off) {
		return nil, err
	}
	if s.locks[name] != 0 {
		return nil, &fs.PathError{Op: "lock", Path: name, Err: ErrLocked}
	}
	s.locked++
	number := s.locked
	s.locks[name] = number
	return func() error {
		if s.locks[name] == number {
			delete(s.locks, name)
		}
		return nil
	}, nil
}
