// Package backup decides when a backup is due, which backups to keep, and which one to restore. It sees a store as a
// list of names. A backup is two files:
//
//	duva-20261227-100000.012-3f9a1c07b2e4-41-9c1d44e0.rdb    the keys
//	duva-20261227-100000.012-3f9a1c07b2e4-41-9c1d44e0.json   its Manifest
//	     time in UTC         owner        |  random
//	                                      number
//
// The manifest is written last and deleted first, so a backup that has both files is complete and verified. The owner
// is the cluster or standalone server, which numbers its backups and deletes no others.
//
// # Design
//
// No name is ever written twice. So the store needs neither conditional writes nor links, and two nodes that both
// believe that they lead only take one backup too many.
//
// The numbers order an owner's backups, and retention counts backups and not their age. So neither a wrong clock nor a
// long outage can delete the last backups, or make an old one the newest.
package backup
