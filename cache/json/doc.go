// Package json implements the JSON.* commands, following RedisJSON. A value of its [Type] is the compact text of a
// document, and package jsondoc does all work on that text.
//
// Each command is a function that the command table in cache/json.go refers to. It checks its arguments, finds the
// matches of its path, writes its reply while recording its changes, and stores the new text last. An error discards
// the partial reply, and leaves all keys unchanged.
//
// # Two kinds of paths
//
// If the path is "$" or begins with "$." or "$[", the reply has one entry for each match, which is null if the match
// has the wrong type. Any other path is a legacy path, for which the reply is a single value or an error: reads use the
// first match, and writes change all matches and reply for the last one. An omitted path is the legacy root, in RESP3
// too. A few commands, such as JSON.SET and JSON.DEL, have the same reply for both kinds.
//
// # Long commands
//
// Where the keyspace allows it, a command on a large document runs as a job, which lets other commands run between its
// time slices. A command whose path turns out to be costly stops after a few slices of work, and starts again as a job.
package json
