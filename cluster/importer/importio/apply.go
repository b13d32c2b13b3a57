package importio

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"duva/cluster/importer"
	"duva/cluster/netio/outbound"
	"duva/resp"
)

// load checks the entire dump, and then creates its keys and indexes.
func (m *importing) load(dump *io.SectionReader) error {
	m.enter(importChecks)
	indexes, err := m.check(dump)
	if err != nil && m.wroteKeys { // on a retry, keys have already changed
		return err
	}
	if err != nil {
		return fmt.Errorf("no key has changed: %w", err)
	}
	m.enter(importLoads)
	m.wroteKeys = true
	for _, create := range indexes {
		if err := cmp.Or(m.dropIndex(create[1]), m.put(0, create)); err != nil {
			return err
		}
	}
	early := &earlyCopies{m: m}
	defer early.close()
	commands := m.commandsOf(rewound(dump), m.source.Replace)
	if m.tracksVectors {
		commands.VectorSet = m.noteVectorSet
	}
	if err := m.create(commands, m.put, early); err != nil {
		return err
	}
	if m.early, err = early.finish(); err != nil {
		return err
	}
	return m.waitIdle()
}

// check returns an error if the dump must not be loaded. Otherwise it returns FT.CREATE commands for the indexes whose
// definitions had to be fetched from the source.
func (m *importing) check(dump *io.SectionReader) (indexes [][][]byte, err error) {
	var skipped int64
	absent := func(db int, key []byte) error {
		if m.target.Origins.Owns(db, key) {
			skipped++
			return nil
		}
		if m.source.Replace || m.skips != nil {
			return nil
		}
		return m.checkAbsent(db, key)
	}
	keys, left, err := importer.CheckLosses(rewound(dump), dump.Size(), m.target, absent, m.noteLoss)
	if err == nil {
		err = m.waitIdle()
	}
	if err != nil {
		return nil, err
	}
	if at := slices.Index(left, searchModule); at >= 0 && m.target.Live {
		var lost []string
		if indexes, lost, err = m.sourceIndexes(dump); err != nil {
			m.srv.Log.Warn("import skipped the search indexes: the source user needs +ft._list +ft.info", "error", err)
		} else {
			left = slices.Replace(left, at, at+1, lost...)
		}
	}
	creates := append(dumpIndexes(dump, m.target), indexes...)
	if err := m.checkRights(dump, len(indexes) > 0); err != nil {
		return nil, err
	}
	err = m.checkRoom(dump, creates)
	if err == nil {
		err = m.checkIndexes(creates)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.keys, m.skipped = keys, skipped
	for _, name := range left {
		m.plan.Leave(name)
	}
	return indexes, cmp.Or(m.obstacle, err)
}

// checkAbsent queues a command that returns a positive number if the key exists. It uses MEMORY USAGE because EXISTS
// would count as a keyspace miss.
func (m *importing) checkAbsent(db int, key []byte) error {
	args := [][]byte{[]byte("MEMORY"), []byte("USAGE"), key}
	lane := m.laneFor(args[1:]) // laneFor expects the key as the second word
	return lane.put(laneJob{db: db, offset: m.dumpOffset, checks: true}, args)
}

// create passes a dump's commands to put. If early is not nil, it receives the keys of binary JSON documents.
func (m *importing) create(d *importer.Dump, put func(db int, args [][]byte) error, early *earlyCopies) error {
	d = d.For(m.target)
	if m.skips != nil {
		d.SpareExisting()
	}
	for {
		db, args, err := d.Next()
		switch {
		case err == io.EOF:
			return nil
		case err == nil && m.written(db, args):
		case err == nil && m.keepsLibraries && string(args[0]) == "FUNCTION":
			// Omit the REPLACE that a retry adds, because the library may predate the restore. If an earlier pass
			// loaded it, repeatsLibraryChange accepts the error.
			err = put(db, [][]byte{args[0], args[1], args[len(args)-1]})
		case err == nil && m.skips != nil && string(args[0]) == "FT.CREATE":
			args = m.skips.names.withoutTaken(args)
			if args != nil {
				err = put(db, args)
			}
		case err == nil:
			err = put(db, args)
		case early != nil && errors.Is(err, importer.ErrBinaryJSON):
			err = early.add(importer.Key{DB: db, Name: string(args[1])})
		}
		if err != nil {
			return err
		}
	}
}

// put queues one of a dump's commands on its lane, a pipelined connection to the shard's leader.
func (m *importing) put(db int, args [][]byte) error {
	return m.laneFor(args).put(laneJob{db: db, offset: m.dumpOffset}, args)
}

// nearBytes is the replication lag, in bytes, at or below which an import first counts as caught up with its source.
const nearBytes = 64 << 10

// apply runs the commands in the replication stream until the import ends.
func (m *importing) apply() error {
	m.stripes = 1 // from now on use one lane per shard, so that copied keys stay in order with the stream
	m.enter(importCatches)
	m.srv.Log.Info("import finished the full sync", "source", m.server.Address, "keys", m.keys)
	var p resp.Parser
	var jobs []importer.Job
	m.mu.Lock()
	handled := m.handled
	m.mu.Unlock()
	late := &recopier{m: m}
	defer late.close()
	for read := handled; ; {
		if err := late.run(handled); err != nil {
			return err
		}
		m.mu.Lock()
		if m.state == importCatches && !m.recopies.Load() && m.received-handled <= nearBytes {
			m.enterLocked(importFollows)
			m.plan.CatchUp()
			m.srv.Log.Info("import follows the source: replicating new writes", "source", m.server.Address)
		}
		m.mu.Unlock()
		n, err := m.stream.Read(p.Buffer())
		if err != nil {
			return err
		}
		p.Filled(n)
		read += int64(n)
		for {
			args, err := p.Next()
			if err != nil {
				return fmt.Errorf("the stream of the source is damaged at offset %d: %w", handled, err)
			}
			if args == nil {
				break
			}
			if strings.EqualFold(string(args[0]), "replconf") { // REPLCONF GETACK requests an acknowledgement
				outbound.Signal(m.asked)
			}
			m.adoptBloomDefaults(args[0])
			m.mu.Lock()
			if handled >= m.early {
				m.plan.PassedEarlyCopies()
			}
			if !m.target.Cluster && !m.srv.Node.RoutedLayout().Has(0) {
				m.plan.BecomeSharded()
			}
			jobs, err = m.plan.Add(args, jobs[:0])
			jobs = slices.DeleteFunc(jobs, m.forbids)
			for i := range jobs {
				if name := jobs[i].Args[0]; len(name) > len("flush") &&
					strings.EqualFold(string(name[:len("flush")]), "flush") {
					m.flushes++
				}
			}
			m.mu.Unlock()
			for i := 0; err == nil && i < len(jobs); i++ {
				err = m.lanes[jobs[i].Lane].put(laneJob{db: jobs[i].DB, offset: handled}, jobs[i].Args)
			}
			if err != nil {
				return err
			}
			handled = read - int64(p.Buffered())
			m.mu.Lock()
			m.handled = handled
			m.mu.Unlock()
			outbound.Signal(m.moved) // the applied offset may have advanced, if the lanes already have all replies
		}
	}
}

// replied handles the result of a lane's command. errText is "" on success. For an existence check (see checkAbsent),
// success means that the key exists.
func (m *importing) replied(job *laneJob, errText string) {
	if errText != "" && m.skips == nil && m.repeatsLibraryChange(job, errText) {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	var err error
	command := job.command
	if job.standsFor != nil {
		command = job.standsFor
	}
	switch {
	case job.result != nil:
		job.result(job.number, errText)
	case job.checks && errText == "":
		args, _, _ := resp.CutCommand(nil, job.command)
		key := args[len(args)-1]
		m.obstacle = fmt.Errorf(
			"the key %.100q exists here already; the option replace overwrites it, and a restore with skip keeps it",
			key)
	case job.checks:
		m.obstacle = fmt.Errorf("the keys of this server cannot be checked: %s", errText)
	case m.skips != nil && m.skips.handleReply(command, errText):
	case m.stream != nil:
		err = m.plan.Ended(job.db, command, importer.Result{Fault: errText, Sent: job.queued, Received: m.srv.Node.Now()})
	case errText != "": // a restore, which has no replication stream
		err = m.plan.Failed(job.db, command, errText)
	}
	if err != nil {
		m.endLocked(importFailed, err)
	}
}

// appliedLocked returns the offset up to which the stream has been applied locally. The caller must hold m.mu.
func (m *importing) appliedLocked() int64 {
	applied := m.handled // a command that is queued later cannot have a lower offset
	for _, l := range m.lanes {
		if offset, ok := l.oldest(); ok {
			applied = min(applied, offset)
		}
	}
	return applied
}

func (m *importing) applied() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.appliedLocked()
}

var errLate = errors.New(
	"this server has not caught up in time: see stream_behind_bytes in IMPORT STATUS, or let the writes wait longer")

// await waits until done returns true. until is the deadline, or zero for none. Only one goroutine may wait at a time.
func (m *importing) await(until time.Time, done func() bool) error {
	var late <-chan time.Time
	if !until.IsZero() {
		late = time.After(time.Until(until))
	}
	for !done() {
		select {
		case <-m.moved:
		case <-late:
			return errLate
		case <-m.running.Done():
			return m.running.Err()
		}
	}
	return nil
}

// waitIdle waits until the lanes have received all replies.
func (m *importing) waitIdle() error { return m.waitIdleUntil(time.Time{}) }

func (m *importing) waitIdleUntil(until time.Time) error {
	return m.await(until, func() bool {
		for _, l := range m.lanes {
			if _, busy := l.oldest(); busy {
				return false
			}
		}
		return true
	})
}
