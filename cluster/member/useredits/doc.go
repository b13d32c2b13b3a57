// Package useredits decides which edits of a node's aclfile, user lines or requirepass change the users of its cluster.
//
// A cluster's users have two sources: the nodes' configurations, and commands such as ACL SETUSER. Comparing a
// configuration with the users cannot tell which of them is newer. So a [Record] remembers the configuration that each
// node last started with, and only the difference from that one counts as an edit.
//
//	outcome := facts.Start(record, config) // once in each run
//	outcome = facts.Review(record, config) // when the record or the members have changed
//
// # Rules
//
//  1. An edit changes only the part of a user that was edited: on or off, the passwords, or the permissions.
//  2. An edit takes effect at the first node that starts with it, and is not repeated at the others.
//  3. Some configurations may be accidents: one that an edit has already replaced, one that has lost all its users, one
//     that brings back a password, and that of a new node. They take effect only when every member has started with
//     them, and at least one has changed to them.
//  4. A node that has neither an aclfile nor user lines says nothing about users other than the default one, unless it
//     had user lines before.
//  5. A password that a command has revoked stays revoked for as long as the configuration keeps listing it.
//  6. A missing password never opens the default user.
//  7. The first configuration in a record changes nothing, because there is nothing to compare it with.
//
// # Design
//
// The meta group stores the record with the users, so both change in one entry, and in-memory nodes have it too. Below
// level.ConfiguredUsers, or while the cluster has no users, each node keeps a record of its own in a file, and edits
// are ordinary changes of users. [Facts.Merge] adds such a record to the cluster's.
//
// A record holds only short digests, which are salted with the cluster's ID.
package useredits
