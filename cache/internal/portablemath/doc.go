// Package portablemath has those functions of package math that replicas must agree on. The results of the originals
// depend on the processor: some compute a product and a sum in one step, and Exp is written in assembly. Each product
// here is rounded by a conversion.
package portablemath
