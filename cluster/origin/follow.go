package origin

import "errors"

// Follower learns which keys others have changed in an origin. The origin calls its methods one after another: it waits until
// done was called.
type Follower interface {
	// Began reports that all later changes will be reported. The origin calls it at first, and again after each Lost.
	Began(done func())
	// Changed reports changes of keys. The receiver owns their memory.
	Changed(keys [][]byte, done func())
	// ChangedAll reports that any key of the origin may have changed. It scans the whole cache.
	ChangedAll(why Reason, done func())
	// Lost reports that some or all changes are not reported any more. The origin tries again.
	Lost(err error)
}

// ErrNoTriggers is the error of an origin that needs no triggers, or cannot have them.
var ErrNoTriggers = errors.New("the line has no table for which there could be triggers")
