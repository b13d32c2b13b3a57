package catalog

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// Publication is the name of the publication that all origins follow.
const Publication = "duva"

// maxRetained is how many bytes of WAL a slot may retain on the server's disk. Beyond it, the slot is dropped.
const maxRetained = 1 << 30

// ServerQuery returns a Server. $1 is the name of the slot.
const ServerQuery = `SELECT json_build_object(
'Version', current_setting('server_version_num')::int,
'Level', current_setting('wal_level'),
'Standby', pg_is_in_recovery(),
'Synchronous', current_setting('synchronous_standby_names'),
'Application', current_setting('application_name'),
'Published', EXISTS (SELECT FROM pg_publication WHERE pubname = '` + Publication + `'),
'Complete', (SELECT pubinsert AND pubupdate AND pubdelete AND pubtruncate AND NOT (to_jsonb(p)->>'pubviaroot')::bool
	FROM pg_publication p WHERE pubname = '` + Publication + `'),
'FreeSlots', current_setting('max_replication_slots')::int - (SELECT count(*) FROM pg_replication_slots),
'Retained', (SELECT pg_current_wal_insert_lsn() - restart_lsn FROM pg_replication_slots WHERE slot_name = $1::name))`

// Server holds the server settings that following the WAL depends on.
type Server struct {
	Version     int    // such as 150004
	Level       string // wal_level
	Standby     bool
	Synchronous string // synchronous_standby_names
	Application string // this client's application_name
	Published   bool   // the publication exists
	Complete    bool   // it publishes every kind of change, under the partitions' own names
	FreeSlots   int
	Retained    *int64 // bytes of WAL that the slot retains; nil if there is no such slot
}

// ErrNoSlot means that all of the server's slots or senders are in use.
var ErrNoSlot = errors.New("each node needs a replication slot and a sender, and the database has none left: " +
	"raise max_replication_slots and max_wal_senders, which are 10 by default")

// Check returns an error if the server's WAL must not be followed.
func (s *Server) Check() error {
	switch {
	case s.Version < 14_00_00:
		return errors.New("follow log needs PostgreSQL 14 or later: use follow yes")
	case s.Standby:
		return errors.New("the server is a standby: give the option primary the URL of its primary")
	case s.Level != "logical":
		return fmt.Errorf("wal_level is %s: run ALTER SYSTEM SET wal_level = logical, and restart PostgreSQL", s.Level)
	case s.takesUsForStandby():
		return fmt.Errorf("with synchronous_standby_names = '%s', Duva would count as a synchronous standby: "+
			"list only the names of the real standbys there", s.Synchronous)
	case !s.Published:
		return errors.New("the publication " + Publication + " does not exist: " + seeSetup)
	case !s.Complete:
		return errors.New("the options of the publication " + Publication + " hide some changes: " + seeSetup)
	}
	return nil
}

// CheckSlot returns an error if a running stream must stop.
func (s *Server) CheckSlot() error {
	switch {
	case s.Retained == nil:
		return errors.New("the server does not have the slot: give the option primary a URL that leads to one server")
	case *s.Retained > maxRetained:
		return errors.New("the slot was dropped because it kept more than 1 GB of WAL: " +
			"look for a long transaction in pg_stat_activity")
	}
	return s.Check()
}

var standbyName = regexp.MustCompile(`"(?:[^"]|"")*"|[^\s,()"]+`)

// takesUsForStandby reports whether the server would count this client as a synchronous standby.
func (s *Server) takesUsForStandby() bool {
	for _, name := range standbyName.FindAllString(s.Synchronous, -1) {
		if name[0] == '"' {
			name = strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
		}
		if name == "*" || strings.EqualFold(name, s.Application) {
			return true
		}
	}
	return false
}
