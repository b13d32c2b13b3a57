// Package murmur is Austin Appleby's MurmurHash64A. The formats of HyperLogLogs and Bloom filters prescribe it, so its results
// are part of stored data. It offers no protection against chosen input.
package murmur
