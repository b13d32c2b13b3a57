// Package sliceutil has the functions for slices that several packages need, and that package slices lacks.
package sliceutil

import (
	"slices"
	"strings"
)

// Map returns the result of f for each element. It never returns nil.
func Map[T, R any](list []T, f func(T) R) []R {
	results := make([]R, len(list))
	for i, e := range list {
		results[i] = f(e)
	}
	return results
}

// Strings returns a copy of each text as a string.
func Strings(texts [][]byte) []string { return Map(texts, func(b []byte) string { return string(b) }) }

// Bytes returns a copy of each text as bytes, as the arguments of commands are.
func Bytes(texts ...string) [][]byte { return Map(texts, func(s string) []byte { return []byte(s) }) }

// Join returns the texts of all elements, with a separator between them.
func Join[T any](list []T, separator string, text func(T) string) string {
	return strings.Join(Map(list, text), separator)
}

// Count returns the number of elements for which f is true.
func Count[T any](list []T, f func(T) bool) (n int) {
	for _, e := range list {
		if f(e) {
			n++
		}
	}
	return n
}

// AppendNew appends the elements that the list does not have yet.
func AppendNew[T comparable](list []T, elements ...T) []T {
	for _, e := range elements {
		if !slices.Contains(list, e) {
			list = append(list, e)
		}
	}
	return list
}

// Padded appends zero values to a list until it has at least n elements.
func Padded[T any](list []T, n int) []T {
	return append(list, make([]T, max(0, n-len(list)))...)
}
