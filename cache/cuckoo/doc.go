// Package cuckoo implements cuckoo filters and the CF.* commands. It places fingerprints exactly as RedisBloom does and
// uses the same formats, so a filter gives the same answers after it moves between the two.
//
// A filter is a chain of layers, each an array of buckets with a few one-byte slots. An item is stored as a nonzero
// fingerprint in one of two buckets. The fingerprint and either bucket determine the other one, so a fingerprint can be
// moved aside without knowing its item (Fan et al., "Cuckoo Filter: Practically Better Than Bloom", 2014). If that
// makes no room, the filter gains a layer.
//
// A value is the header that CF.SCANDUMP returns, followed by the slots of each layer, the oldest first. Numbers are
// little-endian:
//
//	+-----------+-------------+---------------+------------+-----------------+----------------+---------------+=======+
//	| items (8) | buckets (8) | deletions (8) | layers (8) | bucket size (2) | iterations (2) | expansion (2) | slots |
//	+-----------+-------------+---------------+------------+-----------------+----------------+---------------+=======+
package cuckoo
