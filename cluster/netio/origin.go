package netio

import (
	"fmt"
	"strings"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql"
	"duva/cluster/origin/postgres"
	"duva/cluster/origin/redis"
	"duva/cluster/origin/web"
	"duva/config"
)

// drivers has the function that opens an origin for each scheme of package config.
var drivers = map[string]func(line config.Origin, earlier []origin.Origin) (origin.Origin, error){
	"http": web.Open, "https": web.Open,
	"postgres": driver.Driver(postgres.Driver).Open, "postgresql": driver.Driver(postgres.Driver).Open,
	"mysql": driver.Driver(mysql.Driver).Open,
	"redis": driver.Driver(redis.Driver).Open, "rediss": driver.Driver(redis.Driver).Open,
}

// OpenOrigins returns the origins of all lines in the settings. An origin does not connect before the first load, so that a server starts
// while its origins are down. It may share connections with the origins of earlier lines.
func OpenOrigins(lines []config.Origin) (all []origin.Origin, err error) {
	for _, line := range lines {
		scheme, _, _ := strings.Cut(line.URL, "://")
		open := drivers[strings.ToLower(scheme)]
		if open == nil {
			return nil, fmt.Errorf("origin %s: there are no origins with the scheme %q", line.Pattern, scheme)
		}
		o, err := open(line, all)
		if err != nil {
			return nil, fmt.Errorf("origin %s: %w", line.Pattern, err)
		}
		all = append(all, o)
	}
	return all, nil
}
