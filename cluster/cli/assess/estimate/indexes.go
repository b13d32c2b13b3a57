package estimate

import (
	"fmt"
	"strings"

	"duva/cache"
	"duva/cluster/node/indexset"
	"duva/persist/rdb"
)

// The source's used_memory includes its search indexes, so the estimate must include Duva's. It builds the same indexes
// over the sample, and adds each key's share of them to that key's size.

// searchIndexes describes a source's search indexes.
type searchIndexes struct {
	known   []*cache.Index
	missing bool    // the source has, or may have, other indexes, which could not be read or which Duva does not support
	bytes   int64   // the memory of all of them in the source, or 0 if it is unknown
	inDuva  float64 // the estimated memory of the known ones; included in Result.total
}

// indexBytes returns the memory of a server's search indexes, as Duva, Redis or Valkey reports it.
func (i Info) indexBytes() int64 {
	return max(i.number("search_used_memory_indexes"), i.number("search_used_memory_vector_index"),
		i.number("search_used_memory_bytes"))
}

// MayHaveIndexes reports whether the server has search indexes, or has run a search command.
func (s *Source) MayHaveIndexes() bool { return s.search }

// AddIndex adds the index that an FT.CREATE command describes.
func (s *Source) AddIndex(create [][]byte) {
	d, err := indexset.Define(create)
	if err != nil {
		s.MissIndex()
		return
	}
	s.indexes.known = append(s.indexes.known, d.Index)
}

// MissIndex records that the definition of an index could not be read.
func (s *Source) MissIndex() { s.indexes.missing = true }

// addModuleIndexes adds the indexes in a KindModule event of a file from Redis.
func (s *Source) addModuleIndexes(e *rdb.Event) {
	if !strings.HasPrefix(string(e.Key), "ft_") {
		return
	}
	all, losses := indexset.FromRedis(e)
	for _, d := range all {
		s.indexes.known = append(s.indexes.known, d.Index)
	}
	if len(losses) > 0 {
		s.MissIndex()
	}
}

// measureIndexes builds the source's indexes in an engine that holds all picks, and sets each pick's share of them.
func (r *Result) measureIndexes(e *engine) {
	x := &r.survey.source.indexes
	e.space.SetIndexes(x.known)
	for e.space.BuildIndexes(now) {
	}
	x.inDuva = 0
	for _, p := range r.picks {
		if p.DB.Number == 0 {
			p.indexed = float64(e.space.IndexShare([]byte(p.Name)))
			x.inDuva += p.indexed * p.weight
		}
	}
	e.space.SetIndexes(nil)
}

// sourceShare returns the memory of the source's indexes for keys whose indexes take the given bytes in Duva.
func (x *searchIndexes) sourceShare(bytes float64) float64 {
	return float64(x.bytes) * bytes / max(x.inDuva, 1)
}

// summary returns the lines that qualify the first line of the report.
func (x *searchIndexes) summary() (lines []string) {
	switch {
	case x.inDuva > 0 && x.bytes > 0:
		lines = append(lines, fmt.Sprintf("This includes search indexes: %s now, and %s in Duva.",
			memory(float64(x.bytes)), memory(x.inDuva)))
	case x.inDuva > 0:
		lines = append(lines, fmt.Sprintf("This includes search indexes, which would take %s in Duva.", memory(x.inDuva)))
	}
	if x.missing {
		lines = append(lines, "The Duva estimate excludes search indexes that could not be read or that Duva does not "+
			"support, so it overstates the savings.")
	}
	return lines
}
