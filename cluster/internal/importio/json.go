package importio

import (
	"errors"
	"strings"

	"duva/cluster/importer"
	"duva/cluster/origin"
)

// A source may write JSON documents in a form that this release does not know. Then an import reads them from the source as text.

// earlyCopies reads the documents of a dump from the source while the dump is being loaded. Their values may be later than the dump: see
// importer.Plan.CopiedEarly.
type earlyCopies struct {
	m       *importing
	source  *sourceConn    // nil before the first document
	waiting []importer.Key // copiedAtOnce at most
}

func (e *earlyCopies) add(key importer.Key) error {
	if e.waiting = append(e.waiting, key); len(e.waiting) < copiedAtOnce {
		return nil
	}
	return e.flush()
}

// flush copies the documents that wait.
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

// finish copies the last documents. It returns the offset of the stream from which on no copy has the effect of a command yet.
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

// The commands that read a key of the source.
const (
	readDump = "DUMP"
	readText = "JSON.GET"
)

// asDump turns the result of readText into that of readDump. A key that has got another type counts as missing, because the command for
// that is in the stream. Versions differ in the error for it.
func asDump(found origin.Found, fault error) (origin.Found, error) {
	if r, ok := errors.AsType[origin.Refused](fault); ok && (strings.HasPrefix(r.Reason, "WRONGTYPE") || r.Reason == "Existing key has wrong Redis type") {
		return origin.Found{}, nil
	}
	if found.Exists {
		found.Dump = importer.JSONPayload(found.Dump)
	}
	return found, fault
}
