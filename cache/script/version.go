package script

import "duva/cache/script/lua"

// versionLevel is the feature level from which scripts see latestVersion. A script can store the version, so the
// entries of earlier levels keep theirs.
const versionLevel = 13

// redisVersion is a version of Redis, as text and in the form of redis.REDIS_VERSION_NUM.
type redisVersion struct {
	text   string
	number int
}

var (
	// A library sees firstVersion while it registers its functions, whatever the level. Replicas load it at different
	// times, and must get the same functions.
	firstVersion  = redisVersion{"8.6.0", 0x00080600}
	latestVersion = redisVersion{"8.8.0", 0x00080800}
)

// version returns the version that the running script sees.
func (e *Engine) version() redisVersion {
	if e.showsLatest {
		return latestVersion
	}
	return firstVersion
}

// showVersion sets the version for the next script.
func (e *Engine) showVersion(latest bool) {
	if latest == e.showsLatest {
		return
	}
	e.showsLatest = latest
	e.redisTable.SetField(lua.String("REDIS_VERSION"), lua.String(e.version().text))
	e.redisTable.SetField(lua.String("REDIS_VERSION_NUM"), lua.Number(float64(e.version().number)))
}
