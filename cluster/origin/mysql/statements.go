package mysql

import (
	"maps"
	"slices"
	"sync"

	"duva/cluster/origin"
	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/mysql/binlog"
	"duva/cluster/origin/mysql/binlogcheck"
)

// A session may log its writes as statements instead of rows. Such a statement names its table, but a trigger or a view
// may pass the write on to any other table. Only the catalog can tell, and it may have changed since the commit. So we
// audit the commit: it waits until we have queried the catalog, and the stream has shown whether a migration preceded
// that query.

// maxAudits limits the commits that wait for an audit. Each additional one invalidates all keys.
const maxAudits = 1024

// audits passes statement-logged commits from Read to Visible.
type audits struct {
	mu       sync.Mutex
	waiting  map[uint64]*audit // by commit ID
	streamed uint64            // the stream's position
	migrated uint64            // end position of the last migration
}

// audit is a statement-logged commit. Once it is in audits.waiting, Visible owns it.
type audit struct {
	tables   []binlog.Name
	end      uint64
	isolated bool   // the writes can't spread to other tables; see binlogcheck.Inspector.Isolated
	answered uint64 // the binlog's end after the catalog query; 0 until then
}

// note must be called for every transaction in the stream. It starts an audit if necessary, and returns the commit.
func (a *audits) note(t binlog.Transaction) changes.Commit {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.streamed = t.End
	if t.Doubt {
		a.migrated = t.End
	}
	if t.Statements == nil {
		return t.Commit
	}
	next := &audit{end: t.End}
	for _, statement := range t.Statements {
		table, ok := binlogcheck.Target(statement)
		if !ok || len(a.waiting) == maxAudits {
			t.Distrust()
			return t.Commit
		}
		next.tables = append(next.tables, table)
	}
	if a.waiting == nil {
		a.waiting = map[uint64]*audit{}
	}
	a.waiting[t.ID], t.Doubt = next, true // without Doubt, the queue would drop the commit as empty
	return t.Commit
}

// auditedSnapshot is like snapshot, but hides a statement-logged commit until its audit has finished.
func (s *logSource) auditedSnapshot() (func(id uint64) bool, error) {
	if err := s.askCatalog(); err != nil {
		return nil, err
	}
	sees, err := s.snapshot()
	return func(id uint64) bool { return sees(id) && s.endAudit(id) }, err
}

// askCatalog queries the catalog for the new audits, at most once per table.
func (s *logSource) askCatalog() error {
	s.audits.mu.Lock()
	open := slices.Collect(maps.Values(s.audits.waiting))
	s.audits.mu.Unlock()
	open = slices.DeleteFunc(open, func(a *audit) bool { return a.answered != 0 })
	if len(open) == 0 {
		return nil
	}
	// The audits share one result, because a single table that isn't isolated invalidates all keys anyway.
	isolated, all := map[binlog.Name]bool{}, true
	for _, a := range open {
		for _, table := range a.tables {
			all = all && (isolated[table] || s.Isolated(table))
			isolated[table] = all
		}
	}
	end, err := s.end()
	for _, a := range open {
		a.isolated, a.answered = all, end.position
	}
	return err
}

// endAudit invalidates the origins that a commit's statements may affect. It returns false if it is too early to tell.
func (s *logSource) endAudit(id uint64) bool {
	s.audits.mu.Lock()
	defer s.audits.mu.Unlock()
	a := s.audits.waiting[id]
	if a == nil || a.answered == 0 || s.audits.streamed < a.answered {
		return a == nil
	}
	delete(s.audits.waiting, id)
	for o, i := range s.origins {
		if !a.isolated || s.audits.migrated >= a.end || slices.ContainsFunc(a.tables, i.Concerns) {
			o.InvalidateAll(origin.ReasonUnkeyed)
		}
	}
	return true
}
