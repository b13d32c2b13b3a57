package stem

import (
	"slices"
	"strings"
)

var exceptions = map[string]string{
	"skis": "ski", "skies": "sky", "idly": "idl", "gently": "gentl", "ugly": "ugli", "early": "earli", "only": "onli",
	"singly": "singl", "sky": "sky", "news": "news", "howe": "howe", "atlas": "atlas", "cosmos": "cosmos",
	"bias": "bias", "andes": "andes",
}

var (
	// R1 begins after these prefixes, so that words such as "general" and "generous" keep different stems.
	wholePrefixes = strings.Fields("arsen commun emerg gener inter later organ past univers")

	// After these prefixes, -eed or -ing is kept, because words such as "succeed" and "evening" are not participles.
	keepEed = strings.Fields("succ proc exc")
	keepIng = strings.Fields("even cann inn earr herr out")
)

// rule replaces a suffix.
type rule struct {
	suffix, becomes string
	after           string // if not empty, one of these letters must precede the suffix
	inR2            bool
}

// step holds rules indexed by the last letter of their suffix, with the longest suffix first.
type step [256][]rule

// newStep builds a step from rules, plus the simple rules listed in plain as "suffix>replacement" or "suffix".
func newStep(plain string, rules ...rule) *step {
	for text := range strings.FieldsSeq(plain) {
		suffix, becomes, _ := strings.Cut(text, ">")
		rules = append(rules, rule{suffix: suffix, becomes: becomes})
	}
	slices.SortFunc(rules, func(a, b rule) int { return len(b.suffix) - len(a.suffix) })
	var s step
	for _, r := range rules {
		last := r.suffix[len(r.suffix)-1]
		s[last] = append(s[last], r)
	}
	return &s
}

// Steps 2, 3 and 4 of the Porter2 algorithm.
var (
	compounds = newStep(`tional>tion enci>ence anci>ance abli>able entli>ent izer>ize ization>ize ational>ate
		ation>ate ator>ate alism>al aliti>al alli>al fulness>ful ousli>ous ousness>ous iveness>ive iviti>ive
		biliti>ble bli>ble ogist>og fulli>ful lessli>less`,
		rule{suffix: "ogi", becomes: "og", after: "l"}, rule{suffix: "li", after: "cdeghkmnrt"})

	derivations = newStep("tional>tion ational>ate alize>al icate>ic iciti>ic ical>ic ful ness",
		rule{suffix: "ative", inR2: true})

	endings = newStep("al ance ence er ic able ible ant ement ment ent ism ate iti ous ive ize",
		rule{suffix: "ion", after: "st"})
)
