// Package jsondoc validates, searches and edits JSON documents that are stored as text. It knows nothing about keys or
// commands.
//
// A [Value] is JSON in compact form. A [Path] selects values in a document, and a [Match] is the location of one such
// value. A [Workspace] does the work: it owns the buffers, so it rarely allocates once they have grown, and it limits
// the effort (a count of the work done).
//
//	var w jsondoc.Workspace
//	var path jsondoc.Path
//	doc, err := w.Compact(nil, []byte(`{"tags": ["a", "b"]}`))
//	err = path.Parse([]byte("$.tags[*]"))
//
//	w.Begin(len(doc))
//	matches, err := w.Find(&path, doc)
//	for _, m := range matches {
//		w.Replace(m, w.Piece([]byte("null")))
//	}
//	changed, err := w.Apply(nil, doc) // {"tags":[null,null]}
//
// # The compact form
//
// There is no white space between tokens. Members keep the order in which they arrived, and each name occurs once in
// its object. Numbers keep their digits. A string is valid UTF-8 and escapes only the quote, the backslash and control
// characters, each in one way, so equal strings have equal bytes. [Workspace.Compact] validates JSON text. Functions
// that take a Value assume the compact form.
//
// # Limits
//
// The constants in limits.go bound documents, paths and effort. Effort is counted, not timed, so all replicas reject
// the same commands. Changing the limits or the way effort is counted therefore changes how existing log entries
// replay.
//
// # Design
//
// A tree of nodes finds a member without a scan, but takes several times the memory of the text, consists of pointers
// that the garbage collector follows, and must be serialized for every read. Caches mostly write and read whole
// documents, and with text such a read is a copy. In exchange, a path costs a scan up to its last match, and a change
// copies the document.
package jsondoc
