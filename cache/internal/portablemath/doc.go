// Package portablemath reimplements the functions from package math that replicas must agree on. The standard versions
// give different results on different CPUs, because some CPUs use fused multiply-add and Exp is written in assembly.
// This package leaves the compiler no choice: it either calls math.FMA, or converts an inexact product to float64
// before adding it.
package portablemath
