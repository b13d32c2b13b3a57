// Package sketch holds what the probabilistic types have in common. Each of them is a byte string that commands edit in
// place, a few bytes at a time.
//
// A command cannot pause once it has modified its key. So a command with much to do works on a [Draft] and stores it at
// the end. A [View] hides whether the bytes are in a draft or in the keyspace, and whether they are in one piece.
package sketch
