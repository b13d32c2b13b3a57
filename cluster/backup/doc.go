// Package backup decides when a backup is due, which backups to keep, and which one to restore. It does no I/O itself.
// A backup consists of two files:
//
//	duva-20261227-100000.012-3f9a1c07b2e4-41-9c1d44e0.rdb    the keys
//	duva-20261227-100000.012-3f9a1c07b2e4-41-9c1d44e0.json   its Manifest
//	     time in UTC         owner        |  random
//	                                      number
//
// The manifest is written last and deleted first, so a backup that has both files is complete and verified. The owner
// is the cluster or standalone server that took it. Each owner numbers its own backups, and never deletes another's.
//
// # Design
//
// No name is ever written twice, so the store needs neither conditional writes nor links. If two nodes both believe
// that they are the leader, both may take a backup, but neither overwrites the other's files.
//
// An owner's backups are ordered by number, and retention is based on their count rather than their age. As a result,
// neither a wrong clock nor a long outage can delete the last backups or make an old one look newest.
package backup
