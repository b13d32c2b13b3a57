// Package geo computes with places on the earth as Redis does: the numbers that stand for places, distances, and the areas in
// which to search.
//
// A [Place] has the number that interleaves the bits of its longitude and latitude, 26 of each. Places that are near one another
// mostly have near numbers. So a sorted set with these numbers as scores is an index of places, and the places of a square area
// are a range of scores. [Shape.Areas] returns the nine squares that cover a circle, a box or a [Polygon].
//
// Replicas must agree on the result of a search that they store, and processors differ in the last digits of sines. So this package
// has functions of its own, which round correctly and use the same operations everywhere. The distances in replies then have the
// same digits as those of Redis.
package geo
