// Package json has the commands for JSON documents, with the replies of RedisJSON. A value of its [Type] is the compact text
// of a document, and package jsondoc does all work on that text.
//
// Each command is a function for a row in cache/json.go. It checks its arguments, finds the matches of its path,
// replies while it notes its changes, and stores the new text last. An error removes the reply so far, and leaves all
// keys unchanged.
//
// # Two kinds of paths
//
// For a path that begins with $, the reply has one entry for each match, which is null if the match has the wrong type. For
// a legacy path it is one value or an error: reads use the first match, and writes change all matches and reply for the
// last one. An omitted path is the legacy root, in RESP3 too.
//
// # Long commands
//
// A command on a large document runs in slices. So does one whose path turns out to be costly: after a few slices of work it
// stops, and starts again as a job.
package json
