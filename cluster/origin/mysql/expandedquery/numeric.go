package expandedquery

import (
	"slices"
	"strconv"
	"strings"
)

// comparison returns the number of the parameter that p compares with a numeric or time column, or 0. Only integer,
// DATE, DATETIME and TIMESTAMP columns count.
func (s *scope) comparison(p phrase, signs ...string) (param int) {
	left, rest := p.bare().until(signs...)
	a, b := s.term(left), s.term(rest.skip(signs...))
	if b.Param > 0 {
		a, b = b, a
	}
	if b.Kind == "integer" || strings.HasPrefix(b.Kind, "date") || strings.HasPrefix(b.Kind, "timestamp") {
		return a.Param
	}
	return 0
}

// noteComparisons records in s.compared each AND or OR operand of the condition p that compares a parameter with a
// numeric or time column.
func (s *scope) noteComparisons(p phrase) {
	for _, operand := range p.bare().split("and", "or") {
		if param := s.comparison(operand, "<", "=", ">"); param > 0 {
			s.compared[&operand[0]] = param
		} else if operand.matches("(") && !operand[0].isQuery() {
			s.noteComparisons(operand)
		}
	}
}

// equatedParams returns the parameters that the condition p requires to equal a numeric or time column.
func (s *scope) equatedParams(p phrase) (params []int) {
	for _, conjunct := range p.bare().conjuncts() {
		if param := s.comparison(conjunct, "="); param > 0 {
			params = append(params, param)
		}
	}
	return params
}

// numericParams returns the given parameters, which the WHERE clause requires to equal a number or a time, plus those
// that the query compares only with numbers or times.
func (t *translation) numericParams(words []string, equated []int) []int {
	others := map[int]int{} // per parameter, the uses that are not such a comparison
	for _, word := range words {
		if param := paramOf(item{word: word}); param > 0 {
			others[param]++
		}
	}
	for _, param := range t.compared {
		others[param]--
	}
	for param, n := range others {
		if n == 0 {
			equated = append(equated, param)
		}
	}
	slices.Sort(equated)
	return slices.Compact(equated)
}

// paramOf returns the number of the parameter that a user variable stands for, or 0.
func paramOf(variable item) int {
	number, isParameter := strings.CutPrefix(variable.name(), Variable)
	if param, err := strconv.Atoi(number); isParameter && err == nil {
		return param
	}
	return 0
}
