package persist

import (
	"hash/crc64"

	"duva/persist/internal/crc"
)

var snapSums = crc.NewTable(crc64.ECMA)

// SnapSum adds p to the checksum of a snapshot's file, which is that of crc64.ECMA. The first checksum is 0.
func SnapSum(sum uint64, p []byte) uint64 { return ^snapSums.Update(^sum, p) }
