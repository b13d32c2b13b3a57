// Package countmin implements count-min sketches and the CMS.* commands. It uses RedisBloom's hash function and RDB
// format, so a sketch gives the same answers after it moves between the two.
//
// A sketch is a table of counters. An item has one counter in each row, chosen by a hash that is seeded with the row's
// number. Other items may share any of them, so the lowest is the best estimate of the item's count (Cormode and
// Muthukrishnan, "An Improved Data Stream Summary", 2005).
//
// A value has this form, with little-endian numbers:
//
//	+-----------+-----------+-----------+==================================+
//	| width (4) | depth (4) | total (8) | counters (4 each), row after row |
//	+-----------+-----------+-----------+==================================+
package countmin
