package rdb

import "duva/persist/internal/crc"

// jones is the polynomial ad93d23594c935a9 of the Jones CRC-64, with its bits reversed. Redis does not invert the
// checksum at the beginning and the end. Source: redis src/crc64.c.
const jones = 0x95ac9329ac4bc9b5

var jonesTable = crc.NewTable(jones)

// checksum adds p to a checksum. The first checksum is 0.
func checksum(sum uint64, p []byte) uint64 { return jonesTable.Update(sum, p) }
