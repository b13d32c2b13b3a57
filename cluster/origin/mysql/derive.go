package mysql

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/autodepends"
	"duva/cluster/origin/mysql/binlogcheck"
	"duva/cluster/origin/mysql/mytable"
)

// inspectTables describes o's tables. If their definitions have changed, it derives o's dependencies again.
func (m *monitor) inspectTables(o *driver.Origin) binlogcheck.Description {
	desc := m.inspectCurrent(o)
	auto := slices.ContainsFunc(o.Settings.Depends, autodepends.IsAuto)
	unchanged := desc.Err == nil && m.derived[o] == desc.Fingerprint
	if o.Settings.Depends == nil || unchanged || desc.Err != nil && !auto {
		return desc
	}
	delete(m.derived, o)
	result, numeric, err := m.Derive(&o.Settings, m.trace)
	m.numeric[o] = numeric
	if err != nil {
		if auto { // explicit dependencies still apply if they can't be checked
			desc.Err = fmt.Errorf("depends auto: %w", err)
		}
		return desc
	}
	if o.SetDepends(result) {
		// The second inspection may see a migration that Derive didn't, so leave m.derived unset and derive again next
		// time.
		return m.inspectCurrent(o)
	}
	// If the query could not be translated for depends auto, try again at the next inspection. The cause may be a
	// missing grant, which doesn't show in the fingerprint.
	if result.Remark == "" || !auto {
		m.derived[o] = desc.Fingerprint
	}
	return desc
}

// inspectCurrent describes the tables of o's current dependencies.
func (m *monitor) inspectCurrent(o *driver.Origin) binlogcheck.Description {
	settings := o.Settings
	settings.Depends = o.Depends()
	desc := m.Inspector.Inspect(o.Index, &settings)
	desc.Fingerprint += fmt.Sprint(settings.Depends)
	return desc
}

// trace implements binlogcheck.Trace. It turns off derived_merge, so that subqueries keep their own aliases.
func (m *monitor) trace(sql string) (trace string, refusal, err error) {
	if _, err = m.ask(0, "SET optimizer_trace = 'enabled=on', optimizer_switch = 'derived_merge=off'"); err == nil {
		trace, err = m.prepareTraced(sql)
		_, _ = m.ask(0, "SET optimizer_trace = DEFAULT, optimizer_switch = DEFAULT") // m.broken records a failure
	}
	if m.broken != nil || origin.IsOutage(mytable.Classify(err)) {
		return "", nil, cmp.Or(m.broken, err)
	}
	return trace, err, nil
}

// prepareTraced prepares sql, and returns the optimizer trace. We can't use EXPLAIN, which would run single-row
// subqueries.
func (m *monitor) prepareTraced(sql string) (trace string, err error) {
	deadline := time.Now().Add(outbound.ConnectTime)
	defer m.conn.keepStatements(0, deadline) // so that the next call prepares and traces sql again
	if _, err := m.conn.prepare(deadline, sql, 0); err != nil {
		return "", m.noteFailure(err)
	}
	rows, err := m.ask(1, "SELECT trace FROM information_schema.optimizer_trace")
	if len(rows) == 1 {
		trace = rows[0][0]
	}
	return trace, err
}
