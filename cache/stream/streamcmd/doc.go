// Package streamcmd implements the stream commands, such as XADD and XREADGROUP. Each is a function that takes a
// [Call], through which it accesses its keys; see package module. The command definitions are in package cache, and the
// data structure is in package stream.
//
// XREAD and XREADGROUP run once and never block. For blocked clients, [Call.Ready] says when the command should run
// again.
package streamcmd
