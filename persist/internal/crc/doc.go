// Package crc computes the CRC-64 of dumps and snapshots. Unlike hash/crc64, it uses carry-less multiplication if the
// processor has that, and does not invert the checksum at the beginning and the end.
//
// A long input is first folded to one block with the same checksum. Source: Gopal and others, "Fast CRC Computation
// for Generic Polynomials Using PCLMULQDQ Instruction", Intel, 2009.
package crc
