// Package sliceutil provides slice functions that several packages need and that package slices doesn't have.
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

// Strings copies each byte slice into a string.
func Strings(texts [][]byte) []string { return Map(texts, func(b []byte) string { return string(b) }) }

// Bytes copies each string into a byte slice, which is the form that command arguments take.
func Bytes(texts ...string) [][]byte { return Map(texts, func(s string) []byte { return []byte(s) }) }

// Join formats each element with text, and joins the results with separator.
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

// AppendNew appends the elements that are not already in list.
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
