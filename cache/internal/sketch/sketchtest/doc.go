// Package sketchtest runs the commands of the probabilistic types without a server. Its keyspace does everything that
// the real one may do, but far more often: it splits values into pieces, and moves them at every pause.
package sketchtest
