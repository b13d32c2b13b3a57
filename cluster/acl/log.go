package acl

// Denial is something that a client was not allowed to do.
type Denial struct {
	Reason Reason
	Queued bool   // the client was in a transaction
	Object string // the command, the key or the channel
	User   string

	Scripted bool // a script has sent the command
}

// shownBytes limits the object and the user of a denial, which come from the client.
const shownBytes = 1024

// NewDenial copies the texts, and shortens them to 1,024 bytes.
func NewDenial(reason Reason, queued bool, object []byte, user string) Denial {
	return Denial{Reason: reason, Queued: queued, Object: string(object[:min(len(object), shownBytes)]), User: user[:min(len(user), shownBytes)]}
}

// Entry is an entry of a Log.
type Entry struct {
	Denial
	Count  int64  // of equal denials
	At     int64  // the time of the last one, in milliseconds
	Client string // the client of the last one, as in CLIENT LIST

	ID      int64 // counts the entries since the start
	Created int64 // the time of the first denial
}

// Log has the latest denials, for ACL LOG. The zero value is an empty log.
type Log struct {
	entries []Entry // newest first
	next    int64   // the ID of the next entry
}

// Redis src/acl.c: equal denials within this time are one entry, if it is among the newest ones.
const (
	sameMillis  = 60_000
	sameEntries = 10
)

// Add adds a denial. The log then has at most the given number of entries.
func (l *Log) Add(d Denial, at int64, client string, most int) {
	entry := Entry{Denial: d, Count: 1, At: at, Client: client, ID: l.next, Created: at}
	place := len(l.entries) // where the entries before it move by one
	for i := range l.entries[:min(place, sameEntries)] {
		if old := &l.entries[i]; old.Denial == d && at-old.At <= sameMillis {
			entry.Count, entry.ID, entry.Created = old.Count+1, old.ID, old.Created
			place = i
			break
		}
	}
	if place == len(l.entries) {
		l.entries = append(l.entries, Entry{})
		l.next++
	}
	copy(l.entries[1:place+1], l.entries[:place])
	l.entries[0] = entry
	l.Trim(most)
}

// Trim removes the oldest entries until at most the given number is left.
func (l *Log) Trim(most int) {
	if len(l.entries) > most {
		clear(l.entries[most:])
		l.entries = l.entries[:most]
	}
}

// Entries returns all entries, the newest first. They are valid until the log changes.
func (l *Log) Entries() []Entry { return l.entries }

// String returns the reason as ACL LOG shows it.
func (r Reason) String() string {
	return [...]string{"none", "command", "key", "channel", "auth", "database"}[r]
}
