package cache

const (
	sortAccess = "RO access|RO access"
	sortNote   = "|For the optional BY/GET keyword. It is marked 'unknown' because the key names derive from the content of the key we sort"
	sortCost   = "O(N+M*log(M)) where N is the number of elements, and M of those that are returned; O(N) if BY has no star"
	sortSyntax = "key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC|DESC] [ALPHA]"

	sortCategories = CategorySet | CategorySortedSet | CategoryList | CategoryDangerous
)

var sortCommands = []Command{
	{Name: "sort", Syntax: sortSyntax + " [STORE destination]", private: sorts, cost: sortingCost, event: "sortstore",
		Long: true, Flags: Write | DenyOOM | MovableKeys, Categories: sortCategories, Level: 3, Scope: ScopePatterns, StoreAt: 2, KeyAccess: sortAccess + "|OW update", KeyNotes: sortNote + "|For the optional STORE keyword. It is marked 'unknown' because the keyword can appear anywhere in the argument array", Run: runSort,
		Group: "generic", Since: "1.0.0", Complexity: sortCost, Summary: "Returns or stores the sorted elements of a list, a set or a sorted set"},
	{Name: "sort_ro", Syntax: sortSyntax, private: sorts, cost: sortingCost,
		Long: true, Flags: ReadOnly | MovableKeys, Categories: sortCategories, Scope: ScopePatterns, KeyAccess: sortAccess, KeyNotes: sortNote, Run: runSort,
		Group: "generic", Since: "7.0.0", Complexity: sortCost, Summary: "Returns the sorted elements of a list, a set or a sorted set"},
}
