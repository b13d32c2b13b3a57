// Package simdbytes provides bulk byte operations for bitmaps and HyperLogLogs. They use AVX2 if the CPU supports it.
//
// Each operation passes whole blocks of its input to an assembly kernel, and handles the rest in a portable loop.
// Without AVX2, that loop handles everything. The results are identical, so replicas can run on different CPUs.
package simdbytes
