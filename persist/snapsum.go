package persist

import (
	"hash/crc64"

	"duva/persist/internal/crc"
)

var snapSums = crc.NewTable(crc64.ECMA)

// SnapSum adds p to the running checksum of a snapshot file. The checksum is crc64.ECMA, and its initial value is 0.
func SnapSum(sum uint64, p []byte) uint64 { return ^snapSums.Update(^sum, p) }
