// Package murmur implements Austin Appleby's MurmurHash64A and MurmurHash2. The formats of HyperLogLog and the other
// probabilistic types require them, so their results are part of stored data. They offer no protection against
// adversarial input.
package murmur
