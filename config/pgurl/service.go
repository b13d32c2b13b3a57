package pgurl

import (
	"fmt"
	"strings"
)

// ParseService is like Parse, for a URL whose Target has a Service. files holds the contents of the service files, in
// search order. The first section named service supplies defaults for the URL's parameters:
//
//	[shop]
//	host=db
//	dbname=shop
func ParseService(text, service string, files []string, getenv func(string) string, account string) (*Target, error) {
	for _, file := range files {
		defaults, err := section(file, service)
		if err != nil {
			return nil, err
		}
		if defaults != nil {
			return parse(text, defaults, getenv, account)
		}
	}
	return nil, fmt.Errorf("no service file has the section [%s]; see PGSERVICEFILE and ~/.pg_service.conf", service)
}

// section returns the parameters in a section of a service file, or nil if there is no such section.
func section(file, service string) (values map[string]string, err error) {
	for i, line := range strings.Split(file, "\n") {
		line = strings.TrimSpace(line)
		name, value, found := strings.Cut(line, "=")
		switch {
		case line == "" || line[0] == '#':
		case line[0] == '[' && values != nil:
			return values, nil
		case line == "["+service+"]":
			values = map[string]string{}
		case values == nil:
		case !found || !known(name) || name == "service":
			return nil, fmt.Errorf(
				"line %d of the service file is wrong; want a parameter of libpq, an = and its value", i+1)
		case values[name] == "":
			values[name] = value
		}
	}
	return values, nil
}
