package redis

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
)

// maxProbed is how many databases probeDatabases tries. Those with higher numbers go unnoticed.
const maxProbed = 16

// OtherDatabases implements driver.Origin.OtherDatabases.
func (c *conn) OtherDatabases(deadline time.Time) (numbers []int, err error) {
	info, err := c.Do(deadline, "INFO", "keyspace")
	if err != nil {
		return nil, err
	}
	if info.Err() != "" {
		return c.probeDatabases(deadline)
	}
	for line := range strings.Lines(string(info.Text)) {
		var db, keys int
		_, err := fmt.Sscanf(line, "db%d:keys=%d", &db, &keys)
		if err == nil && keys > 0 && db != c.database {
			numbers = append(numbers, db)
		}
	}
	return numbers, nil
}

// probeDatabases finds the other databases with SELECT and SCAN, for a user who may not run INFO. It skips the
// databases that the user cannot select.
func (c *conn) probeDatabases(deadline time.Time) (numbers []int, err error) {
	for db := range maxProbed {
		keys, next, err := c.ListIn(db, "*", nil, deadline)
		if origin.IsOutage(err) {
			return nil, err
		}
		if db != c.database && (keys != nil || next != nil) {
			numbers = append(numbers, db)
		}
	}
	return numbers, nil
}

// ListIn implements driver.Origin.ListIn.
func (c *conn) ListIn(db int, glob string, after []byte, deadline time.Time) (keys [][]byte, next []byte, err error) {
	if err := c.use(db, deadline); err != nil {
		return nil, nil, err
	}
	keys, next, err = c.List(nil, glob, after, deadline)
	if origin.IsOutage(err) {
		return nil, nil, err
	}
	if err := c.use(c.database, deadline); err != nil {
		// The connection is left on the wrong database. Report even a refusal as an outage, so that the pool closes it.
		return nil, nil, errors.New(err.Error())
	}
	return keys, next, err
}

// use selects a database.
func (c *conn) use(db int, deadline time.Time) error {
	reply, err := c.Do(deadline, "SELECT", strconv.Itoa(db))
	if err == nil && reply.Err() != "" {
		return outbound.RedisError(reply.Err())
	}
	return err
}
