package importio

import (
	"errors"
	"strings"

	"duva/cluster/importer"
	"duva/cluster/origin"
)

// A source may store JSON documents in a format that this release cannot decode. The import then fetches them from the
// source as text.

// earlyCopies fetches a dump's JSON documents from the source while the dump is being loaded. The values may be newer
// than the dump; see importer.Plan.CopiedEarly.
type earlyCopies struct {
	m       *importing
	source  *sourceConn    // nil before the first document
	waiting []importer.Key // at most copyBatchSize keys
}

func (e *earlyCopies) add(key importer.Key) error {
	if e.waiting = append(e.waiting, key); len(e.waiting) < copyBatchSize {
		return nil
	}
	return e.flush()
}

// flush copies the queued documents.
func (e *earlyCopies) flush() (err error) {
	if e.source == nil {
		if e.source, err = e.m.dial(); err != nil {
			return err
		}
	}
	e.m.mu.Lock()
	for _, key := range e.waiting {
		e.m.plan.CopiedEarly(key)
	}
	e.m.mu.Unlock()
	err = e.m.copyKeys(e.source, readText, e.waiting, false)
	e.waiting = e.waiting[:0]
	return err
}

// finish copies the remaining documents, and returns the offset up to which the copies may already reflect the
// replication stream.
func (e *earlyCopies) finish() (offset int64, err error) {
	if e.source == nil && len(e.waiting) == 0 {
		return 0, nil
	}
	if err := e.flush(); err != nil {
		return 0, err
	}
	offset, _, err = e.m.position(e.source)
	return offset, err
}

func (e *earlyCopies) close() {
	if e.source != nil {
		_ = e.source.Close()
	}
}

// The commands that read a key from the source.
const (
	readDump = "DUMP"
	readText = "JSON.GET"
)

// asDump converts the result of readText to the form that readDump returns. A key whose type has changed is treated as
// missing, because the command that changed it is in the stream. The error for that case varies between Redis versions.
func asDump(found origin.Found, err error) (origin.Found, error) {
	if r, ok := errors.AsType[origin.Refused](err); ok &&
		(strings.HasPrefix(r.Reason, "WRONGTYPE") || r.Reason == "Existing key has wrong Redis type") {
		return origin.Found{}, nil
	}
	if found.Exists {
		found.Dump = importer.JSONPayload(found.Dump)
	}
	return found, err
}
