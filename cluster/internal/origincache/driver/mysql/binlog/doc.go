// Package binlog turns the binary log of MySQL and MariaDB into commits. A [Decoder] takes one event after the other,
// and [Tables] says which rows matter. Numbers are little-endian, and each event has this form:
//
//	+----------+----------+------------+----------+---------+-----------+======+--------------+
//	| time (4) | kind (1) | server (4) | size (4) | end (4) | flags (2) | body | crc (0 or 4) |
//	+----------+----------+------------+----------+---------+-----------+======+--------------+
//
// A transaction begins with its GTID. Then comes a single statement, or table maps and rows up to a commit.
//
// # Design
//
// Only the columns of keys are decoded. An event that cannot be read, because it is compressed, too large or of an
// unknown kind, outdates all keys that it may concern. So a new feature of a server costs misses, never a stale value.
package binlog
