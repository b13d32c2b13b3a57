package binlogcheck

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"duva/cluster/origin/driver/keyvariants"
	"duva/cluster/origin/driver/sqlrows"
	"duva/cluster/origin/mysql/mywire"
	"duva/config"
)

// keyType describes a column that a dependency uses for a key's wildcard. The zero value stands for a number or a time.
type keyType struct {
	collation string // "binary" for bytes
	uuid      bool   // values are written in hexadecimal, as UUIDs are
}

// neutralCollation matches the collations in which equal strings of printable ASCII differ only in case and trailing
// spaces. Some languages' collations equate other letters too, such as I and Y in Lithuanian.
var neutralCollation = regexp.MustCompile(
	`^(latin1_swedish|(ascii|latin1|utf8|utf8mb[34])_(general|unicode|unicode_520|0900|uca1400))(_nopad)?(_a.)?_c.$`)

func (k keyType) caseless() bool {
	return k.collation != "" && k.collation != "binary" && !strings.HasSuffix(k.collation, "_bin")
}

// check returns an error unless package keyvariants can find all keys that equal a value.
func (k keyType) check() error {
	if k.caseless() && !neutralCollation.MatchString(k.collation) {
		return fmt.Errorf("has the collation %s, whose equal letters are unknown: "+
			"give it a default or binary collation, or name only the table in depends", k.collation)
	}
	return nil
}

func (c *column) keyType() keyType {
	if strings.HasSuffix(c.kind, "binary") || strings.HasSuffix(c.kind, "blob") {
		return keyType{collation: "binary"}
	}
	return keyType{collation: c.collation, uuid: c.UUID}
}

// resultTypes describes the wildcard values that a dependency's query returns. It reads no rows.
func (ask Ask) resultTypes(query string, wildcards int) (types []keyType, err error) {
	const (
		// probe detects a UUID column, since no SQL function returns a value's type. COALESCE converts the 32 zeros to
		// the column's type, and only a UUID is then formatted with dashes.
		probe     = "CONCAT(COALESCE(MAX(star#), REPEAT('0', 32)))"
		ofAColumn = "2" // coercibility of a string column; numbers and dates differ
	)
	columns := sqlrows.Numbered(wildcards, "COLLATION(MAX(star#)), CAST(COERCIBILITY(MAX(star#)) AS CHAR), "+probe)
	rows, err := ask(3*wildcards, with(query, wildcards)+columns+" FROM duva_stars WHERE FALSE")
	const wrongListInMySQL, wrongListInMariaDB = 1353, 4002
	if e, ok := errors.AsType[*mywire.Error](err); ok && (e.Code == wrongListInMySQL || e.Code == wrongListInMariaDB) {
		err = fmt.Errorf("%w: the query must return one column for each star of the pattern", err)
	}
	if err != nil {
		return nil, err
	}
	for facts := range slices.Chunk(slices.Concat(rows...), 3) {
		k := keyType{uuid: strings.Count(facts[2], "-") == 4}
		if facts[1] == ofAColumn {
			k.collation = facts[0]
		}
		types = append(types, k)
	}
	return types, nil
}

// keyTypes describes the wildcard values that a dependency produces. If its query reads no table and has one parameter
// per wildcard, it is assumed to only convert the dependency's columns. Their types then apply, except that a binary
// column counts as converted to text.
func (in *inspection) keyTypes(d config.Dependency, wildcards int) (types []keyType, err error) {
	if d.Query != "" && (sources(d.Query, "") != nil || len(d.Columns) != wildcards) {
		return in.Ask.resultTypes(withNulls(d.Query), wildcards)
	}
	t := in.source(d.Table)
	_, err = t.find(d.Columns, func(c *column) error {
		k := c.keyType()
		if d.Query != "" && k.collation == "binary" {
			k = keyType{uuid: decodes.MatchString(d.Query)}
		}
		types = append(types, k)
		return nil
	})
	return types, err
}

var parameter = regexp.MustCompile(`^\$\d+$`)

// withNulls replaces the parameters of a query by NULL.
func withNulls(query string) string {
	return word.ReplaceAllStringFunc(query, func(w string) string { return parameter.ReplaceAllString(w, "NULL") })
}

// findSpelling sets the key variants of each wildcard, based on the dependencies' column types and the query's
// conversions.
func (in *inspection) findSpelling(s *config.Origin) {
	in.Spelling = make(keyvariants.Rule, strings.Count(s.Pattern, "*"))
	for _, d := range s.Depends {
		types, err := in.keyTypes(d, len(in.Spelling))
		for i := 0; i < min(len(types), len(in.Spelling)) && err == nil; i++ {
			var variants keyvariants.Variants
			variants, err = in.variantsOf(types[i], s.Get, fmt.Sprint("$", i+1))
			in.Spelling[i] |= variants
		}
		if err != nil {
			in.refuse(fmt.Errorf("depends %s: %w", d.Table, err))
		}
	}
	in.Fingerprint += fmt.Sprintln(in.Spelling)
}

// conversions lists the functions whose effect on a parameter is known. REPLACE only counts if it removes dashes.
var conversions = map[string]keyvariants.Variants{
	"CAST": 0, "CONVERT": 0, "COALESCE": 0, "IFNULL": 0, "NULLIF": 0, "TRIM": 0,
	"LOWER": keyvariants.Caseless, "UPPER": keyvariants.Caseless,
	"UNHEX": keyvariants.Hex, "UUID_TO_BIN": keyvariants.Hex, "REPLACE": keyvariants.Hex,
}

// These patterns match conversions between bytes and hex digits anywhere in the SQL, because a query or view may
// convert the column instead of the parameter.
var (
	decodes = regexp.MustCompile(`(?i)\b((un)?hex|uuid_to_bin|bin_to_uuid)\s*\(|(\bas|,)\s*uuid\s*\)`)
	swaps   = regexp.MustCompile(`(?i)\b(uuid_to_bin|bin_to_uuid)\s*\([^)]*[(,]`)
)

// variantsOf returns the ways in which a query's parameter may spell the values of a column of type k.
func (in *inspection) variantsOf(k keyType, query, parameter string) (variants keyvariants.Variants, err error) {
	unknown := func(function string) bool {
		_, known := conversions[function]
		return !known || function == "UUID_TO_BIN" && in.Server.MariaDB() // MariaDB has no built-in UUID_TO_BIN
	}
	uses := callsAround(query, parameter)
	plain := slices.DeleteFunc(slices.Clone(uses), func(use []string) bool { return slices.ContainsFunc(use, unknown) })
	for _, function := range slices.Concat(uses...) {
		variants |= conversions[function]
	}
	switch sql := query + "\n" + in.Views; {
	case k.uuid:
		variants |= keyvariants.Hex
	case k.caseless():
		variants |= keyvariants.Caseless
	case k.collation != "binary":
	case len(uses) > 0 && len(plain) == 0:
		return 0, fmt.Errorf("get passes %s through %s, so the key of a binary value is unknown: add a query that "+
			"returns the key, such as SELECT TO_BASE64($1), or name only the table",
			parameter, strings.Join(uses[0], " and "))
	case swaps.MatchString(sql):
		variants |= keyvariants.Hex | keyvariants.Decoded | keyvariants.Swapped
	case decodes.MatchString(sql):
		variants |= keyvariants.Hex | keyvariants.Decoded
	}
	return variants, nil
}

// callsAround returns, for each use of parameter, the uppercase names of the functions that enclose it within its own
// SELECT.
func callsAround(query, parameter string) (uses [][]string) {
	open := [][]string{nil} // enclosing functions at the top level, and in each open parenthesis
	w := split(query)
	for i, text := range w {
		switch top := len(open) - 1; {
		case text == "(" && w.calls(i):
			open = append(open, append(slices.Clip(open[top]), strings.ToUpper(w[i-1])))
		case text == "(":
			open = append(open, open[top])
		case text == ")":
			open = open[:max(top, 1)]
		case strings.EqualFold(text, "SELECT"):
			open[top] = nil
		case text == parameter:
			use := slices.Clone(open[top])
			if at := slices.Index(use, "REPLACE"); at >= 0 && !removesDashes.MatchString(strings.Join(w[i+1:], "")) {
				use[at] = "REPLACE of more than dashes"
			}
			uses = append(uses, use)
		}
	}
	return uses
}

var removesDashes = regexp.MustCompile(`^\)*,['"]-['"],['"]{2}\)`)

// noFunction matches the symbols and reserved words that may precede a parenthesis without calling a function.
var noFunction = regexp.MustCompile(`(?i)^([-+*/%=<>(),!&|^~]|and|or|not|in|on|where|having|select|from|join|as|` +
	`when|then|else|between|binary|values)$`)

// calls reports whether the parenthesis at w[i] may start a function's arguments.
func (w words) calls(i int) bool {
	return i > 0 && !noFunction.MatchString(w[i-1]) || i > 1 && w[i-2] == "."
}

// Uses counts how often query uses the parameter for the wildcard with the given index. If lists is true, a use before
// IN counts twice, because the list's values may have different types.
func Uses(query string, wildcard int, lists bool) (n int) {
	w, name := split(query), fmt.Sprint("$", wildcard+1)
	for i := range w {
		if w[i] == name || lists && i > 0 && w[i-1] == name && strings.EqualFold(w[i], "IN") {
			n++
		}
	}
	return n
}
