package cache

import (
	"bytes"
	"strconv"
	"strings"

	"duva/cache/geo"
	"duva/cache/types"
)

// Places are members of sorted sets. Their scores stand for a longitude and a latitude: see package geo.

// parsePlace reads a longitude and a latitude. If they are wrong, it returns the error.
func parsePlace(args [][]byte) (p geo.Place, text string) {
	var ok1, ok2 bool
	p.Longitude, ok1 = parseScore(args[0])
	p.Latitude, ok2 = parseScore(args[1])
	switch {
	case !ok1 || !ok2:
		return p, errNotFloat
	case !p.Valid():
		format := func(f float64) string { // as in C: inf, not +Inf
			return strings.ToLower(strings.TrimPrefix(strconv.FormatFloat(f, 'f', 6, 64), "+"))
		}
		return p, "ERR invalid longitude,latitude pair " + format(p.Longitude) + "," + format(p.Latitude)
	}
	return p, ""
}

// parseUnit returns the length of a unit in metres, or 0.
func parseUnit(arg []byte) float64 {
	switch {
	case Is(arg, "m"):
		return 1
	case Is(arg, "km"):
		return 1000
	case Is(arg, "ft"):
		return 0.3048
	case Is(arg, "mi"):
		return 1609.34
	}
	return 0
}

func runGeoAdd(s *Space, c *Call) {
	rule, places := parseScoreRule(c.Args[2:])
	if rule.nx && rule.xx || rule.gt || rule.lt || rule.incr || len(places) == 0 || len(places)%3 != 0 {
		c.Reply.Error(ErrSyntax)
		return
	}
	first, text := parsePlace(places)
	for i := 3; text == "" && i < len(places); i += 3 {
		_, text = parsePlace(places[i:])
	}
	if text != "" {
		c.Reply.Error(text)
		return
	}
	s.applyScores(c, rule, places, 3, first.Score())
}

func runGeoPos(s *Space, c *Call) {
	eachPlace(s, c, func(p geo.Place) { appendPlace(c, p) }, c.Reply.NullArray)
}

// appendPlace appends a longitude and a latitude. A script can store their digits, which are more on level 3.
func appendPlace(c *Call, p geo.Place) {
	c.Reply.Array(2)
	for _, degrees := range [...]float64{p.Longitude, p.Latitude} {
		if c.Below(4) {
			c.Reply.Exact(degrees)
		} else {
			c.Reply.Double(degrees)
		}
	}
}

func runGeoHash(s *Space, c *Call) {
	eachPlace(s, c, func(p geo.Place) {
		text := p.Hash()
		c.Reply.Bulk(text[:])
	}, c.Reply.Null)
}

// eachPlace replies with an array of the members in the arguments. show appends the place of a member, and missing a member that does
// not exist.
func eachPlace(s *Space, c *Call, show func(geo.Place), missing func()) {
	v, ok := s.openRead(c, &c.Keys[0], KindSortedSet)
	if !ok {
		return
	}
	z := v.AsSortedSet()
	c.Reply.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		if score, found := z.Score(member); found {
			show(geo.At(score))
		} else {
			missing()
		}
	}
}

func runGeoDist(s *Space, c *Call) {
	unit := 1.
	if len(c.Args) > 4 {
		if unit = parseUnit(c.Args[4]); len(c.Args) > 5 {
			c.Reply.Error(ErrSyntax)
			return
		} else if unit == 0 {
			c.Reply.Error(errUnit)
			return
		}
	}
	v, ok := s.openRead(c, &c.Keys[0], KindSortedSet)
	if !ok {
		return
	}
	z := v.AsSortedSet()
	a, ok1 := z.Score(c.Args[2])
	b, ok2 := z.Score(c.Args[3])
	if !ok1 || !ok2 {
		c.Reply.Null()
		return
	}
	c.Reply.Fixed(geo.Distance(geo.At(a), geo.At(b))/unit, distanceDigits)
}

const distanceDigits = 4 // after the point

// geoForm says which arguments a command has that searches for places.
type geoForm uint8

const (
	geoRadius geoForm = iota // GEORADIUS
	geoMember                // GEORADIUSBYMEMBER
	geoSearch                // GEOSEARCH
	geoStore                 // GEOSEARCHSTORE
)

// geoRequest is a search for places.
type geoRequest struct {
	shape      geo.Shape
	from, by   bool // the options that say where to search have been read
	byPlace    bool // the centre is FROMLONLAT
	distances  bool // WITHDIST
	hashes     bool // WITHHASH
	places     bool // WITHCOORD
	order      int  // 1: the nearest first, -1: the furthest first, 0: any
	count      int64
	any        bool // the first ones that the search finds
	stores     bool
	storesDist bool // with distances as scores
}

func runGeoRadius(s *Space, c *Call)         { searchPlaces(s, c, geoRadius) }
func runGeoRadiusByMember(s *Space, c *Call) { searchPlaces(s, c, geoMember) }
func runGeoSearch(s *Space, c *Call)         { searchPlaces(s, c, geoSearch) }
func runGeoSearchStore(s *Space, c *Call)    { searchPlaces(s, c, geoStore) }

func searchPlaces(s *Space, c *Call, form geoForm) {
	source, target := &c.Keys[0], &c.Keys[len(c.Keys)-1]
	if form == geoStore {
		source, target = target, source
	}
	v, ok := s.openRead(c, source, KindSortedSet)
	if !ok {
		return
	}
	z := v.AsSortedSet()
	r := geoRequest{stores: form == geoStore}
	if text := r.parse(c, z, form); text != "" {
		c.Reply.Error(text)
		return
	}
	var found []foundPlace
	if z.Len() > 0 {
		if found, ok = s.findPlaces(c, source, z, &r); !ok {
			return
		}
	}
	if !c.fits() {
		c.refuse()
		return
	}
	if r.stores {
		s.storePlaces(c, target, found, &r)
		return
	}
	c.Reply.Array(len(found))
	options := countTrue(r.distances, r.hashes, r.places)
	for i := range found {
		f := &found[i]
		if options > 0 {
			c.Reply.Array(1 + options)
		}
		c.Reply.Bulk(f.member)
		if r.distances {
			c.Reply.Fixed(f.distance/r.shape.Unit, distanceDigits)
		}
		if r.hashes {
			c.Reply.Int(int64(f.score))
		}
		if r.places {
			appendPlace(c, geo.At(f.score))
		}
		s.pause(c, 2)
	}
}

// parse reads the arguments. If one is wrong, it returns the error. Members that are the centre of a search are in z. If z is empty, its
// key does not exist, and the search finds nothing.
func (r *geoRequest) parse(c *Call, z *types.SortedSet, form geoForm) (text string) {
	args := c.Args[2:]
	switch form {
	case geoRadius:
		if text = r.parseCentre(args); text == "" {
			text = r.parseRadius(args[2:])
		}
		args = args[4:]
	case geoMember:
		if z.Len() > 0 {
			if text = r.parseMember(z, args[0]); text == "" {
				text = r.parseRadius(args[1:])
			}
		}
		args = args[3:]
	case geoStore:
		args = args[1:]
	}
	for text == "" && len(args) > 0 {
		var n int
		n, text = r.parseOption(c, z, args, form)
		args = args[n:]
	}
	switch {
	case text != "":
		return text
	case r.stores && (r.distances || r.hashes || r.places) && form == geoStore:
		return "ERR GEOSEARCHSTORE is not compatible with WITHDIST, WITHHASH and WITHCOORD options"
	case r.stores && (r.distances || r.hashes || r.places):
		return "ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD options"
	case form >= geoSearch && !r.from && r.shape.Polygon == nil:
		return "ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for " + string(shown(c.Args[0], shownBytes))
	case form >= geoSearch && !r.by:
		return "ERR exactly one of BYRADIUS and BYBOX can be specified for " + string(shown(c.Args[0], shownBytes))
	case r.any && r.count == 0:
		return "ERR the ANY argument requires COUNT argument"
	}
	if r.count != 0 && r.order == 0 && !r.any {
		r.order = 1
	}
	return ""
}

// parseOption reads the option at the start of args. It returns the number of its arguments, or the error.
func (r *geoRequest) parseOption(c *Call, z *types.SortedSet, args [][]byte, form geoForm) (n int, text string) {
	arg, left, searches := args[0], len(args)-1, form >= geoSearch
	switch {
	case Is(arg, "withdist"):
		r.distances = true
	case Is(arg, "withhash"):
		r.hashes = true
	case Is(arg, "withcoord"):
		r.places = true
	case Is(arg, "any"):
		r.any = true
	case Is(arg, "asc"):
		r.order = 1
	case Is(arg, "desc"):
		r.order = -1
	case Is(arg, "count") && left > 0:
		var ok bool
		if r.count, ok = ParseInt(args[1]); !ok {
			return 0, ErrNotInteger
		} else if r.count <= 0 {
			return 0, "ERR COUNT must be > 0"
		}
		return 2, ""
	case (Is(arg, "store") || Is(arg, "storedist")) && left > 0 && c.Cmd.StoreAt != 0:
		r.stores, r.storesDist = true, len(arg) > len("store")
		return 2, ""
	case Is(arg, "storedist") && form == geoStore:
		r.storesDist = true
	case !searches:
		return 0, ErrSyntax
	case Is(arg, "bypolygon") && left > 1 && !r.from && (!r.by || r.shape.Polygon != nil) && !c.Below(4):
		return r.parsePolygon(args[1:])
	case r.shape.Polygon != nil:
		return 0, ErrSyntax
	default:
		return r.parseArea(z, args)
	}
	return 1, ""
}

// parseArea is parseOption for the options that say where to search.
func (r *geoRequest) parseArea(z *types.SortedSet, args [][]byte) (n int, text string) {
	arg, left := args[0], len(args)-1
	switch {
	case Is(arg, "frommember") && left > 0 && !(r.from && r.byPlace):
		r.from = true
		if z.Len() > 0 {
			text = r.parseMember(z, args[1])
		}
		return 2, text
	case Is(arg, "fromlonlat") && left > 1 && (!r.from || r.byPlace):
		r.from, r.byPlace = true, true
		return 3, r.parseCentre(args[1:])
	case Is(arg, "byradius") && left > 1 && !r.shape.Box:
		r.by = true
		return 3, r.parseRadius(args[1:])
	case Is(arg, "bybox") && left > 2 && (!r.by || r.shape.Box):
		r.by, r.shape.Box = true, true
		return 4, r.parseBox(args[1:])
	}
	return 0, ErrSyntax
}

// parsePolygon is parseOption for BYPOLYGON. args begins with the number of vertices.
func (r *geoRequest) parsePolygon(args [][]byte) (n int, text string) {
	count, ok := ParseInt(args[0])
	switch {
	case !ok || count != int64(int32(count)):
		return 0, "ERR invalid number of vertices"
	case count < 3 || count > int64(len(args)-1)/2:
		return 0, "ERR GEOSEARCH BYPOLYGON must have at least 3 vertices"
	}
	vertices := make([]geo.Place, count)
	for i := range vertices {
		if vertices[i], text = parsePlace(args[1+2*i:]); text != "" {
			return 0, text
		}
	}
	r.by, r.shape = true, geo.NewPolygon(vertices)
	return 2 + 2*len(vertices), ""
}

func (r *geoRequest) parseCentre(args [][]byte) (text string) {
	r.shape.Centre, text = parsePlace(args)
	return text
}

func (r *geoRequest) parseMember(z *types.SortedSet, member []byte) (text string) {
	score, ok := z.Score(member)
	if !ok {
		return "ERR could not decode requested zset member"
	}
	r.shape.Centre = geo.At(score)
	return ""
}

func (r *geoRequest) parseRadius(args [][]byte) (text string) {
	var ok bool
	switch r.shape.Radius, ok = parseScore(args[0]); {
	case !ok:
		return "ERR need numeric radius"
	case r.shape.Radius < 0:
		return "ERR radius cannot be negative"
	}
	return r.parseUnit(args[1])
}

func (r *geoRequest) parseBox(args [][]byte) (text string) {
	var ok bool
	if r.shape.Width, ok = parseScore(args[0]); !ok {
		return "ERR need numeric width"
	}
	if r.shape.Height, ok = parseScore(args[1]); !ok {
		return "ERR need numeric height"
	}
	if r.shape.Width < 0 || r.shape.Height < 0 {
		return "ERR height or width cannot be negative"
	}
	return r.parseUnit(args[2])
}

func (r *geoRequest) parseUnit(arg []byte) (text string) {
	if r.shape.Unit = parseUnit(arg); r.shape.Unit == 0 {
		return errUnit
	}
	return ""
}

// foundPlace is a member in the area of a search.
type foundPlace struct {
	member          []byte
	score, distance float64 // in metres
}

// findPlaces returns the members of the set under a key that a request asks for. ok is false if the call runs again as a job.
func (s *Space) findPlaces(c *Call, k *Key, z *types.SortedSet, r *geoRequest) (found []foundPlace, ok bool) {
	var few [9]geo.Range
	type ranks struct{ from, n int }
	var areas [9]ranks
	total := 0
	list := r.shape.Areas(few[:0])
	for i, scores := range list {
		from := z.Below(scores.Min, false)
		areas[i] = ranks{from, z.Below(scores.Max, false) - from}
		total += areas[i].n
	}
	most := total
	if r.any {
		most = int(min(int64(total), r.count))
	}
	weight := 1 // of the test of a place
	if r.shape.Polygon != nil {
		weight += r.shape.Polygon.Vertices() / placeVertices
	}
	part := max(1, searchPart/weight)
	if (!r.any || weight > 1) && s.takesLong(c, total*weight) {
		if c.Cmd.Flags&Write != 0 {
			s.store(k).hits--
		}
		return nil, false
	}
	finder := geo.NewFinder(r.shape, r.order != 0 || r.distances || r.storesDist)
	var copies keeper
	seen := 0
	for _, area := range areas[:len(list)] {
		for rank, end := area.from, area.from+area.n; rank < end && len(found) < most; rank += part {
			z.Each(rank, min(part, end-rank), false, func(member []byte, score float64) bool {
				seen++
				distance, inside := finder.Find(score)
				if inside && !c.takes(foundBytes+len(member), 0) {
					most = 0
				} else if inside {
					if c.Job != nil {
						member = copies.keep(member) // the set may move in memory
					}
					found = append(found, foundPlace{member, score, distance})
				}
				return len(found) < most
			})
			s.pause(c, 2*part*weight)
		}
	}
	s.examined(c, seen*weight*placeWork)
	if !c.fits() {
		return nil, true
	}
	return s.choose(c, r, found), true
}

const (
	searchPart    = 1 << 8 // members
	foundBytes    = 200    // of working memory for a place: in a growing list, in the chosen ones, and in two orders
	placeVertices = 64     // the test of so many edges of a polygon takes as long as a distance
)

// choose sorts the places, and returns as many as the request wants.
func (s *Space) choose(c *Call, r *geoRequest, found []foundPlace) []foundPlace {
	n := len(found)
	if r.count != 0 {
		n = int(min(int64(n), r.count))
	}
	if r.order == 0 {
		return found[:n]
	}
	o := s.beginOrder(c, len(found))
	for i := range found {
		o.add(numberKey(found[i].distance))
	}
	if r.order < 0 {
		o.reverse()
	}
	if n == len(found) {
		o.sort()
	} else {
		o.sortPart(0, n-1)
	}
	chosen := make([]foundPlace, n)
	for i := range chosen {
		chosen[i] = found[o.list[i].at]
	}
	return chosen
}

// storePlaces replaces the value of a key by the places that were found.
func (s *Space) storePlaces(c *Call, k *Key, found []foundPlace, r *geoRequest) {
	o := s.beginOrder(c, len(found))
	o.tie = func(a, b uint32) int { return bytes.Compare(found[a].member, found[b].member) }
	for i := range found {
		if r.storesDist {
			found[i].score = found[i].distance / r.shape.Unit
		}
		o.add(numberKey(found[i].score))
	}
	o.sort()
	result := s.beginResult(k)
	for i := range o.list {
		f := &found[o.list[i].at]
		if !result.add(c, f.member, storedScore(c, f.score, len(found), f.member)) {
			break
		}
	}
	result.store(c)
}
