// Package simdbytes has loops over many bytes, for bitmaps and HyperLogLogs. They use AVX2 where the processor has it.
//
// Each function gives the first bytes to a kernel in assembly, which takes whole vectors only, and the rest to a
// portable loop. Without AVX2 that loop takes all bytes. The results are equal, so replicas may have different
// processors.
package simdbytes
