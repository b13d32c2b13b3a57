package cache

import "duva/cache/replicacmd"

const (
	geoUnits   = "<M|KM|FT|MI>"
	geoAnswers = "[WITHCOORD] [WITHDIST] [WITHHASH]"
	geoCount   = "[COUNT count [ANY]]"
	geoArea    = "[FROMMEMBER member|FROMLONLAT longitude:double latitude:double] " +
		"<BYRADIUS radius:double " + geoUnits + "|BYBOX width:double height:double " + geoUnits +
		"|BYPOLYGON num-vertices:integer longitude:double latitude:double [longitude:double latitude:double ...]> [ASC|DESC] " + geoCount
	geoCost = "O(N+log(M)) where N is the number of members in the squares around the area, and M of all members"
)

var geoCommands = []Command{
	{Name: "geoadd", Syntax: "key [NX|XX] [CH] longitude:double latitude:double member [longitude:double latitude:double member ...]",
		Flags: Write | DenyOOM, Level: 3, Element: 4, KeyAccess: "RW update", Run: runGeoAdd, Traits: Brief,
		form: replicacmd.Itself, cost: argumentsCost, event: "zadd",
		Group: "geo", Since: "3.2.0", Complexity: "O(log(N)) for each member", Summary: "Adds members with their places to a sorted set, or changes their places"},
	{Name: "geodist", Syntax: "key member1 member2 [M|KM|FT|MI]", Flags: ReadOnly, Element: 2, KeyAccess: "RO access", Run: runGeoDist,
		Group: "geo", Since: "3.2.0", Complexity: "O(log(N))", Summary: "Returns the distance of two places"},
	{Name: "geohash", Syntax: "key [member ...]", Flags: ReadOnly, Element: 2, KeyAccess: "RO access", Run: runGeoHash,
		cost:  argumentsCost,
		Group: "geo", Since: "3.2.0", Complexity: "O(log(N)) for each member", Summary: "Returns the places of members as geohashes"},
	{Name: "geopos", Syntax: "key [member ...]", Flags: ReadOnly, Element: 2, KeyAccess: "RO access", Run: runGeoPos,
		cost:  argumentsCost,
		Group: "geo", Since: "3.2.0", Complexity: "O(log(N)) for each member", Summary: "Returns the longitudes and latitudes of members"},
	{Name: "georadius", Syntax: "key longitude:double latitude:double radius:double " + geoUnits + " " + geoAnswers + " " + geoCount +
		" [ASC|DESC] [STORE key|STOREDIST key]",
		Flags: Write | DenyOOM | MovableKeys, Level: 3, StoreAt: 6, KeyAccess: "RO access|OW update|OW update", Run: runGeoRadius,
		private: claims, cost: storeCost, event: "georadiusstore",
		Group: "geo", Since: "3.2.0", Complexity: geoCost, Summary: "Returns or stores the members within a distance from a place",
		ReplacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` argument", DeprecatedSince: "6.2.0"},
	{Name: "georadiusbymember", Syntax: "key member radius:double " + geoUnits + " " + geoAnswers + " " + geoCount + " [ASC|DESC] [STORE key|STOREDIST key]",
		Flags: Write | DenyOOM | MovableKeys, Level: 3, StoreAt: 5, KeyAccess: "RO access|OW update|OW update", Run: runGeoRadiusByMember,
		private: claims, cost: storeCost, event: "georadiusstore",
		Group: "geo", Since: "3.2.0", Complexity: geoCost, Summary: "Returns or stores the members within a distance from another member",
		ReplacedBy: "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments", DeprecatedSince: "6.2.0"},
	{Name: "georadiusbymember_ro", Syntax: "key member radius:double " + geoUnits + " " + geoAnswers + " " + geoCount + " [ASC|DESC]",
		Flags: ReadOnly, KeyAccess: "RO access", Run: runGeoRadiusByMember,
		private: claims,
		Group:   "geo", Since: "3.2.10", Complexity: geoCost, Summary: "Returns the members within a distance from another member",
		ReplacedBy: "`GEOSEARCH` with the `BYRADIUS` and `FROMMEMBER` arguments", DeprecatedSince: "6.2.0"},
	{Name: "georadius_ro", Syntax: "key longitude:double latitude:double radius:double " + geoUnits + " " + geoAnswers + " " + geoCount + " [ASC|DESC]",
		Flags: ReadOnly, KeyAccess: "RO access", Run: runGeoRadius,
		private: claims,
		Group:   "geo", Since: "3.2.10", Complexity: geoCost, Summary: "Returns the members within a distance from a place",
		ReplacedBy: "`GEOSEARCH` with the `BYRADIUS` argument", DeprecatedSince: "6.2.0"},
	{Name: "geosearch", Syntax: "key " + geoArea + " " + geoAnswers, Arity: -7, OptionLevel: wordOfLevel4(2, "bypolygon", "frommember"),
		Flags: ReadOnly, KeyAccess: "RO access", Run: runGeoSearch,
		private: claims,
		Group:   "geo", Since: "6.2.0", Complexity: geoCost, Summary: "Returns the members in a circle, a box or a polygon"},
	{Name: "geosearchstore", Syntax: "destination source " + geoArea + " [STOREDIST]", Arity: -8, OptionLevel: wordOfLevel4(3, "bypolygon", "frommember"),
		Flags: Write | DenyOOM, Level: 3, KeyAccess: "OW update|RO access", Run: runGeoSearchStore, cost: createCost,
		private: claims,
		Group:   "geo", Since: "6.2.0", Complexity: geoCost, Summary: "Stores the members in a circle, a box or a polygon under another key"},
}
