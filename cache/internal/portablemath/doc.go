// Package portablemath reimplements the functions from package math that replicas must agree on. The standard versions
// give different results on different CPUs, because some CPUs use fused multiply-add and Exp is written in assembly.
// Here, every product is explicitly rounded by a conversion.
package portablemath
