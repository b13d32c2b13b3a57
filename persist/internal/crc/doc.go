// Package crc computes the CRC-64 of RDB files and snapshots. Unlike hash/crc64, it uses carry-less multiplication if
// it runs on an amd64 CPU that supports it, and does not invert the checksum at the beginning and the end.
//
// On such a CPU, a long input is first folded to one block with the same checksum. Source: Gopal et al., "Fast CRC
// Computation for Generic Polynomials Using PCLMULQDQ Instruction", Intel, 2009.
package crc
