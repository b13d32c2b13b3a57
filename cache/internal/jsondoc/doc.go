// Package jsondoc validates, searches and edits JSON documents that are stored as text. It knows no keys and no commands.
//
// A [Value] is JSON in compact form. A [Path] selects values in a document, and a [Match] says where one of them lies. A
// [Workspace] does the work: it owns the buffers, so nothing is allocated once they have grown, and it limits the effort.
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
// There is no white space between tokens. Members keep the order in which they arrived, and each name occurs once in its
// object. Numbers keep their digits. A string is valid UTF-8 and escapes only the quote, the backslash and control
// characters, each in one way, so equal strings have equal bytes. Only [Workspace.Compact] checks text. All other
// functions require the compact form.
//
// # Limits
//
// The constants in limits.go bound documents, paths and effort. Effort is counted, not timed, so all replicas refuse the
// same commands. The limits and the way of counting therefore belong to the meaning of a log entry.
//
// # Design
//
// A tree of nodes finds a member without a scan, but takes several times the memory of the text, consists of pointers
// that the garbage collector follows, and must be printed for each read. Caches mostly write and read whole documents,
// and with text such a read is a copy. In exchange, a path costs a scan up to its last match, and a change copies the
// document.
package jsondoc
