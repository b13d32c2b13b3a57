// Package binlog decodes the binary log of MySQL and MariaDB into commits. A [Decoder] takes one event at a time, and
// [Tables] says which rows matter. Each event has this layout, with a little-endian header:
//
//	+----------+----------+------------+----------+---------+-----------+======+--------------+
//	| time (4) | kind (1) | server (4) | size (4) | end (4) | flags (2) | body | crc (0 or 4) |
//	+----------+----------+------------+----------+---------+-----------+======+--------------+
//
// A transaction starts with its GTID, followed by either a single statement, or several events up to a commit. Those
// are usually table maps and rows.
//
// # Design
//
// Only the columns that keys are built from are decoded. An event that we can't read, because it is compressed, too
// large or of an unknown type, invalidates all keys that it may affect. So a new type of event causes cache misses
// rather than stale values.
package binlog
