package netio

import (
	"fmt"
	"strings"

	"duva/cluster/origin"
	"duva/config"
)

// OpenOrigins returns the origins of all lines in the settings. An origin does not connect before the first load, so that a server starts
// while its origins are down. It may share connections with the origins of earlier lines.
func OpenOrigins(lines []config.Origin) (all []origin.Origin, err error) {
	for _, line := range lines {
		var o origin.Origin
		switch scheme, _, _ := strings.Cut(line.URL, "://"); strings.ToLower(scheme) {
		case "http", "https":
			o = openHTTP(line)
		case "postgres", "postgresql":
			o, err = openLine(line, all, postgresDialer)
		case "redis", "rediss":
			o, err = openLine(line, all, redisDialer)
		default:
			err = fmt.Errorf("origin %s: there are no origins with the scheme %q", line.Pattern, scheme)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, o)
	}
	return all, nil
}
