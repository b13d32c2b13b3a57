// Package murmur implements Austin Appleby's MurmurHash64A. The HyperLogLog and Bloom filter formats require it, so its
// results are part of stored data. It offers no protection against adversarial input.
package murmur
