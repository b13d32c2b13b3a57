package origincache

import (
	"bytes"
	"fmt"
	"slices"

	"duva/cache"
	"duva/cluster/commit"
	"duva/cluster/origin"
)

// A new row gets its table's defaults only once the origin has stored it. With write-behind, a command that depends on
// a field that the row does not have yet waits until then. It cannot wait beyond the origin's timeout, while the origin
// is failing, or inside the transaction that creates the row. In those cases it is refused if the column has a preset
// (a default other than 0 or NULL). Otherwise the field is treated as missing.

// presetOrigin is an origin that knows the defaults of its table.
type presetOrigin interface {
	// HasPreset reports whether a column may have a default other than 0 or NULL.
	HasPreset(column []byte) bool
}

// rowOrigin returns the origin of the row that a call writes, if the call's effect depends on the row's fields, or nil
// otherwise.
func (e *Engine) rowOrigin(c *cache.Call) *originActor {
	name := c.Cmd.Name
	if !origin.ReadsFields(name, c.Args) && !origin.DeletesFields(name) || c.DB != 0 || len(c.Keys) == 0 {
		return nil
	}
	id := e.loaderOf(&c.Keys[0]).table.Line(c.Keys[0].Bytes)
	if id < 0 {
		return nil
	}
	o := e.origins[id]
	if !o.cfg.Writes() || o.cfg.Table == "" || o.cfg.As != "hash" {
		return nil
	}
	return o
}

// presetAmong returns the first of columns that has a preset, or nil.
func (a *originActor) presetAmong(columns [][]byte) []byte {
	table, known := a.port.(presetOrigin)
	for _, column := range columns {
		if known && table.HasPreset(column) {
			return column
		}
	}
	return nil
}

func fieldsOf(c *cache.Call) [][]byte {
	fields, _ := origin.FieldsOf(c.Cmd.Name, c.Args)
	return fields
}

// awaitDefault makes a call wait, or fail, if it needs a column default that is not known yet. Its results are as for
// loadMissing. The call's key must already be loaded.
func (h *logHook) awaitDefault(r *commit.Request, c *cache.Call, now cache.Millis) (next cache.Absence, errMsg string) {
	o := h.engine.rowOrigin(c)
	if o == nil || !o.cfg.Behind || !senderOf(r).FromClient() {
		return cache.Unknown, ""
	}
	k := &c.Keys[0]
	ld := h.engine.loaderOf(k)
	if creator := ld.pending.keys[k.Hash].creator; creator != nil && !creator.ended {
		return ld.Missing(k, now) // wait for the entry that may create the row
	}
	if r.Batch.Whole {
		errMsg = o.txnRefusal(r.Batch.First, c, now < ld.existsUntil(k, now))
	}
	switch b, fields := h.engine.missingFields(c); {
	case errMsg != "":
		return cache.Failed, errMsg
	case len(fields) == 0:
	case o.mayAwait(b, r):
		h.awaitsDefault = true
		return cache.Awaited, ""
	case o.presetAmong(fields) != nil:
		return cache.Failed, fmt.Sprintf("ORIGIN %s is down: the command needs the default of the column %.100q, "+
			"but the row is not stored yet; try again later", o.cfg.Pattern, o.presetAmong(fields))
	}
	return cache.Unknown, ""
}

// missingFields returns the backlog with the newest unsent write of a call's key, and the call's fields that this
// write does not have.
func (e *Engine) missingFields(c *cache.Call) (b *backlog, fields [][]byte) {
	if b = e.unsentBacklog(&c.Keys[0]); b == nil {
		return nil, nil
	}
	u := b.Newest(c.Keys[0].Bytes)
	if u.Fields == nil && !u.Emptied() {
		return nil, nil
	}
	return b, slices.DeleteFunc(fieldsOf(c), u.HasField)
}

// mayAwait reports whether a request may wait for a backlog to reach the origin. It may wait for up to the origin's
// timeout, but not if the last store failed or if its command may block.
func (a *originActor) mayAwait(b *backlog, r *commit.Request) bool {
	since := b.Oldest()
	if r.Batch.Waits > 0 && r.Batch.Stall != nil {
		since = min(since, r.Batch.Stall.Since)
	}
	return b.failure == nil && !senderOf(r).MayBlock() && a.engine.now()-since < a.cfg.Timeout.Milliseconds()
}

// holdForDefault parks a request that awaitDefault has stopped.
func (h *logHook) holdForDefault(r *commit.Request) {
	h.Forget()
	h.engine.stall(r.Batch)
	h.log.hold(r)
}

// awaitsRow reports whether a request parked by holdForDefault must keep waiting.
func (l *Log) awaitsRow(r *commit.Request) bool {
	if r.Batch.Waits == 0 || !l.Leads() {
		return false
	}
	for c := r.Batch.First; c != nil; c = c.Next {
		o := l.engine.rowOrigin(c)
		if o == nil {
			continue
		}
		if b, fields := l.engine.missingFields(c); len(fields) > 0 && o.mayAwait(b, r) {
			return true
		}
	}
	return false
}

// presetRefusal returns the first error from txnRefusal for a writeTxn's calls. The keys must already be loaded.
func (ld *loader) presetRefusal(t *writeTxn, q *writeQueue) (errMsg string) {
	t.each(func(c *cache.Call) {
		if o := ld.engine.rowOrigin(c); o != nil && errMsg == "" {
			k := &c.Keys[0]
			errMsg = o.txnRefusal(t.first, c, q.Has(k.Bytes) || t.space.Exists(0, k, c.Now))
		}
	})
	return errMsg
}

// txnRefusal returns an error if call c needs a preset of a row that its own transaction creates. The argument first
// is the transaction's first call, and exists is true if the row exists before it. HSETNX needs no preset, because the
// row is inserted with its value.
func (a *originActor) txnRefusal(first, c *cache.Call, exists bool) (errMsg string) {
	onlyInserts := c.Cmd.KeyAccess == "RW insert"
	if onlyInserts || a.presetAmong(fieldsOf(c)) == nil {
		return ""
	}
	var lacking [][]byte
	same := func(k cache.Key) bool { return k.Hash == c.Keys[0].Hash }
	for before := first; before != c; before = before.Next {
		switch at := slices.IndexFunc(before.Keys, same); {
		case at < 0 || !before.InZero(at) || !before.Alters(at):
		case before.Cmd.Has(cache.Deletes):
			exists, lacking = false, nil
		case before.Cmd.Group == "hash" && (exists || !origin.DeletesFields(before.Cmd.Name)):
			if !exists {
				exists, lacking = true, fieldsOf(c)
			}
			lacking = slices.DeleteFunc(lacking, func(field []byte) bool { return namesField(before, field) })
		}
	}
	field := a.presetAmong(lacking)
	if field == nil {
		return ""
	}
	return fmt.Sprintf("ORIGIN refused: the column %.100q gets its default only after the transaction that creates "+
		"the row; set the field there, or change it after EXEC", field)
}

// namesField reports whether a command sets or deletes a field.
func namesField(c *cache.Call, field []byte) bool {
	return slices.ContainsFunc(fieldsOf(c), func(name []byte) bool { return bytes.Equal(name, field) })
}
