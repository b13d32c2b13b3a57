// Package stem reduces English words to their stems, so that "shoes" and "shoe" become one term of a search index.
//
// The algorithm is Martin Porter's English stemmer (Porter2) as of Snowball 3.2. It removes suffixes in steps, most of
// them only from one of two regions at the end of the word:
//
//	b e a u t i f u l
//	          |-------  R1 follows the first consonant that follows a vowel
//	              |---  R2 is the R1 of R1
package stem
