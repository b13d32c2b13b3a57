package findings

import "fmt"

// Unstemmed is a search index whose language has no stemmer.
type Unstemmed struct{ Index, Language string }

func findUnstemmed(f *Facts, found func(string, string)) {
	for _, u := range f.Unstemmed {
		found(u.Index, fmt.Sprintf("Index %.100q uses the language %q, for which there is no stemmer, so a search "+
			"matches only the exact form of a word.", u.Index, u.Language))
	}
}
