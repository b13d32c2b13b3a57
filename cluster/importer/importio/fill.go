package importio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/importer"
	"duva/cluster/netio/outbound"
	"duva/persist/rdb"
	"duva/resp"
)

// fillWindow is the number of bytes after which Fill waits for all replies. It bounds the total memory of the lanes
// (pipelined connections to the shard leaders), regardless of their number.
const fillWindow = 4 << 20

// Fill restores a dump into a cluster that is not yet serving clients, like Restore with Replace. It retries failed
// keys (see repeat), but leaves it to the caller to start over after an error. It calls progress with the number of
// bytes restored so far. On success, the result describes anything that was not restored.
func (s *Server) Fill(ctx context.Context, dump *io.SectionReader, progress func(int64)) (missing []string, err error) {
	m, err := s.newRestore(Replace)
	if err != nil {
		return nil, err
	}
	defer m.end(importFinished, nil)
	defer context.AfterFunc(ctx, m.cancel)()
	before, err := m.askTargetStats()
	err = cmp.Or(err, before.otherOrigins)
	if err != nil {
		return nil, err
	}
	in := io.TeeReader(rewound(dump), outbound.NewProgress(s.Log, "still checking the backup"))
	goOn := func(int, []byte) error { return ctx.Err() }
	_, _, err = importer.CheckLosses(in, dump.Size(), m.target, goOn, m.noteLoss)
	if err != nil {
		return nil, err
	}
	if n := m.restored().Unsupported; n > 0 {
		missing = append(missing, fmt.Sprintf("%d keys were skipped, because their types are not supported", n))
	}
	err = m.repeat(dump, func() error { return m.fill(rewound(dump), progress) })
	full := err != nil && strings.Contains(err.Error(), cache.ErrMemory)
	if err != nil && !full {
		_ = m.waitIdleUntil(time.Now().Add(undoTimeout)) // keep in-flight writes out of the next attempt
		return nil, unpunctuated{err}
	}
	lack, err := m.shortage(dump, full)
	switch {
	case err != nil:
		return nil, err
	case full:
		return nil, errors.New(lack)
	case lack != "":
		missing = append(missing, lack)
	}
	return missing, nil
}

func rewound(r *io.SectionReader) *io.SectionReader { return io.NewSectionReader(r, 0, r.Size()) }

// fill sends a dump's commands, and stops early if confirm fails.
func (m *importing) fill(dump *io.SectionReader, progress func(int64)) error {
	inFlight := 0
	put := func(db int, args [][]byte) error {
		inFlight += resp.CommandLen(args)
		err := m.put(db, args)
		if err == nil && inFlight < fillWindow {
			return nil
		}
		inFlight, err = 0, cmp.Or(m.confirm(), err)
		if err == nil {
			offset, _ := dump.Seek(0, io.SeekCurrent) // cannot fail
			progress(offset)
		}
		return err
	}
	if err := m.create(m.commandsOf(dump, true), put, nil); err != nil {
		return err
	}
	return m.confirm()
}

// confirm waits for all replies. It returns an error if a server ran out of memory, or a library or index could not be
// created.
func (m *importing) confirm() error {
	err := m.waitIdle()
	m.mu.Lock()
	defer m.mu.Unlock()
	if strings.Contains(m.plan.LastError(), cache.ErrMemory) || m.plan.Left() != "" {
		return errors.New(cmp.Or(m.plan.LastError(), m.plan.Left()))
	}
	return err
}

// shortage describes how many of a dump's keys did not fit, and how much memory they need. It returns "" if no keys are
// missing for lack of memory. The argument full says whether a server rejected a write because it was out of memory.
func (m *importing) shortage(dump *io.SectionReader, full bool) (string, error) {
	here, err := m.askTargetStats()
	if err != nil || !full && here.evictions.since(nil) == 0 {
		return "", err
	}
	keys, err := m.liveKeys(dump, nil)
	if err != nil || !full && here.keys.All >= keys {
		return "", err
	}
	const margin = 1.1 // allows for uneven shards
	limit := float64(m.srv.Node.Config().MaxMemory) / (1 << 20)
	need := "the nodes need a higher maxmemory"
	if limit > 0 && here.keys.All > 0 && here.keys.All < keys {
		need = fmt.Sprintf("each node needs a maxmemory of about %.0fmb",
			margin*limit*float64(keys)/float64(here.keys.All))
	}
	if full {
		return fmt.Sprintf("memory has run out after %d of %d keys, and %s", here.keys.All, keys, need), nil
	}
	return fmt.Sprintf("%d of %d keys were evicted, and %s", keys-here.keys.All, keys, need), nil
}

// liveKeys counts the keys in a dump that have not expired and are not owned by an origin. If visit is not nil, it is
// called for each of them.
func (m *importing) liveKeys(dump *io.SectionReader, visit func(*rdb.Reader, rdb.Event)) (keys int64, err error) {
	in := importer.NewReader(rewound(dump), dump.Size())
	for now := m.srv.Node.Now(); ; {
		e, err := in.Next()
		if err != nil || e.Kind == rdb.KindEnd {
			return keys, err
		}
		if e.Kind == rdb.KindItem && (e.Deadline == 0 || e.Deadline > now) && !m.target.Origins.Owns(e.DB, e.Key) {
			keys++
			if visit != nil {
				visit(in, e)
			}
		}
	}
}
