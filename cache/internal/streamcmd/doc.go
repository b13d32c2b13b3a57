// Package streamcmd has the commands for streams, such as XADD and XREADGROUP. Each is a function of a [Call], through which it reaches its
// keys: see package module. Their rows are in package cache, and the structure of a stream is in package stream.
//
// XREAD and XREADGROUP run once and never wait. For the clients that do, [Call.Ready] says when the command should run again.
package streamcmd
