package assess

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"duva/cluster/cli/assess/estimate"
	"duva/cluster/netio/outbound"
	"duva/resp"
)

// With these numbers, a pipeline keeps the server busy for about half a millisecond.
const (
	scanKeys     = 500
	pipelineKeys = 250
	roughSamples = "16" // the SAMPLES argument of MEMORY USAGE
)

// database is one of a node's databases, along with the state of its scan.
type database struct {
	*estimate.Database
	position
	conn *conn
}

type position struct {
	cursor string
	ended  bool
}

// scan returns the next page of key names. kind restricts them to one type, unless it is "".
func (db *database) scan(kind string) ([]resp.Value, error) {
	if err := db.conn.use(db.Number); err != nil {
		return nil, err
	}
	command := []string{"SCAN", db.cursor, "COUNT", strconv.Itoa(scanKeys)}
	if kind != "" {
		command = append(command, "TYPE", kind)
	}
	reply, err := db.conn.ask(command...)
	if err != nil {
		return nil, err
	}
	if len(reply.List) != 2 {
		return nil, explain(db.conn.Name, outbound.ErrUnexpected)
	}
	db.cursor = string(reply.List[0].Text)
	db.ended = db.cursor == "0"
	return reply.List[1].List, nil
}

// describe queries the types and sizes of keys, and calls visit for those that still exist. It returns the number of
// keys for which the server replied with an error. Neither TYPE nor MEMORY USAGE changes a key's idle time.
func (db *database) describe(names []resp.Value, visit func(estimate.Key)) (refused int, err error) {
	for batch := range slices.Chunk(names, pipelineKeys) {
		for _, name := range batch {
			db.conn.queue("TYPE", string(name.Text))
			db.conn.queue("MEMORY", "USAGE", string(name.Text), "SAMPLES", roughSamples)
		}
		replies, err := db.conn.flush()
		if err != nil {
			return 0, err
		}
		for i, name := range batch {
			switch kind, size := replies[2*i], replies[2*i+1]; {
			case kind.Err() != "" || size.Err() != "":
				refused++
			case size.Int > 0 && string(kind.Text) != "none":
				visit(estimate.Key{DB: db.Database, Name: string(name.Text), Type: string(kind.Text), Size: size.Int})
			}
		}
	}
	return refused, nil
}

// unfinished returns the databases whose scan has not ended.
func (s *server) unfinished() (all []*database) {
	for _, db := range s.source.Databases {
		if !s.databases[db].ended {
			all = append(all, s.databases[db])
		}
	}
	return all
}

// surveyKeys describes all keys, or as many as time allows. It scans the databases round-robin, so small ones are seen
// completely.
func (s *server) surveyKeys() error {
	for more := true; more; more = len(s.unfinished()) > 0 && s.surveyGoesOn() {
		for _, db := range s.unfinished() {
			names, err := db.scan("")
			if err != nil {
				return err
			}
			refused, err := db.describe(names, s.survey.Add)
			if err != nil {
				return err
			}
			for range refused {
				s.survey.AddRefused(db.Database)
			}
			db.Complete = db.ended
		}
		s.progress.show("Checking key sizes", s.survey.Seen(), s.source.Keys())
	}
	if s.survey.AllRefused() {
		return errors.New("the user is not allowed to read any key; grant it read access with ACL SETUSER name %R~*")
	}
	return nil
}

// surveyGoesOn reports whether the survey has time left, or is on course to see all keys, which would make
// searchHugeKeys unnecessary.
func (s *server) surveyGoesOn() bool {
	passed := time.Since(s.began)
	seen := min(1, float64(s.survey.Seen())/float64(s.source.Keys()))
	return passed < s.times.survey || passed.Seconds() < seen*s.times.wholeSurvey.Seconds()
}

// searchHugeKeys looks for huge keys among those that the survey did not reach. It makes up to three passes: over the
// keys of one rare type, over keys with unusual names, and over all keys. The slowest pass comes last.
func (s *server) searchHugeKeys() error {
	anyName := func([]byte) bool { return true }
	if kind := s.survey.SearchType(); kind != "" {
		if err := s.searchPass(kind, anyName, s.survey.WantsSearch); err != nil {
			return err
		}
	}
	// MEMORY USAGE overstates some keys, such as shared integers in Redis 7, so the sizes can add up even though huge
	// keys are missing. Without INFO keysizes to rule that out, run the second pass regardless.
	inDoubt := func() bool { return !s.source.HasKeysizes() || s.survey.WantsSearch() }
	if err := s.searchPass("", s.survey.Unusual, inDoubt); err != nil {
		return err
	}
	return s.searchPass("", anyName, s.survey.WantsSearch)
}

// searchPass resumes the scan where the survey stopped, and describes the keys whose names pass the wanted filter. kind
// restricts the scan to one type, unless it is "". The pass ends early if needed returns false or time runs out.
func (s *server) searchPass(kind string, wanted func(name []byte) bool, needed func() bool) error {
	var scans []*database // copies, so that the next pass starts at the same cursor
	for _, db := range s.unfinished() {
		scans = append(scans, new(*db))
	}
	for len(scans) > 0 && needed() && time.Since(s.began) < s.times.search {
		for _, db := range scans {
			names, err := db.scan(kind)
			if err != nil {
				return err
			}
			names = slices.DeleteFunc(names, func(name resp.Value) bool { return !wanted(name.Text) })
			if _, err := db.describe(names, s.survey.AddFound); err != nil {
				return err
			}
		}
		scans = slices.DeleteFunc(scans, func(db *database) bool { return db.ended })
		s.progress.show("Looking for huge keys", time.Since(s.began).Milliseconds(), s.times.search.Milliseconds())
	}
	return nil
}
