package mysql

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/dbtls"
	"duva/cluster/origin/mysql/mywire"
	"duva/config/pgurl"
)

// sessionSetup makes a session independent of the server's defaults. Strict mode rejects a value instead of truncating
// it, and READ COMMITTED takes no gap locks, which would block the application.
var sessionSetup = []string{
	"SET NAMES utf8mb4, time_zone = '+00:00', autocommit = 1, completion_type = 0, " +
		"sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,NO_ENGINE_SUBSTITUTION,ERROR_FOR_DIVISION_BY_ZERO'",
	"SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED",
}

// loginAdvice holds advice for login failures, by error code.
var loginAdvice = map[int]string{
	1044: "check the database in the URL, and GRANT SELECT on its tables to the user",
	1045: "check the user and the password in the URL, and whether the user needs TLS",
	1049: "check the database at the end of the URL",
	1130: "create a user for this host",
	3159: "add sslmode=require to the URL",
}

// database is one database on a MySQL or MariaDB server.
type database struct {
	target  *pgurl.Target
	running context.Context
	killing chan struct{} // semaphore that allows one KILL session at a time
}

// Driver is the driver.Driver for MySQL and MariaDB.
func Driver(running context.Context, url string) (driver.Dialer, error) {
	target, err := pgurl.ParseMySQL(url)
	if err != nil {
		return nil, err
	}
	return (&database{target: target, running: running, killing: make(chan struct{}, 1)}).dial, nil
}

// RootsFile returns the name of the file with the CAs for a URL, or "" if there is none or the URL is invalid.
func RootsFile(url string) string {
	target, err := pgurl.ParseMySQL(url)
	if err != nil {
		return ""
	}
	return dbtls.Files{}.RootsFile(target)
}

// dial opens a session.
func (d *database) dial() (driver.Conn, error) {
	deadline := time.Now().Add(cmp.Or(d.target.Timeout, outbound.ConnectTime))
	host := d.target.Hosts[0]
	network, address := host.Address()
	if host.Socket() {
		address = host.Name
	}
	nc, err := (&net.Dialer{Deadline: deadline}).DialContext(d.running, network, address)
	if err != nil {
		return nil, outbound.Reason(err)
	}
	c := &conn{Conn: outbound.NewConn(d.running, nc), db: d, limit: mywire.MaxLoginBytes}
	c.statements, c.described = map[string]*mywire.Statement{}, map[*driver.Origin]*describedOrigin{}
	if err = c.logIn(deadline); err == nil {
		err = c.setUp(deadline)
	}
	if err == nil {
		return c, nil
	}
	_ = c.Conn.Close()
	if e, ok := errors.AsType[*mywire.Error](err); ok && loginAdvice[e.Code] != "" {
		err = fmt.Errorf("%w; %s", err, loginAdvice[e.Code])
	}
	return nil, err
}

func (c *conn) logIn(deadline time.Time) error {
	login, err := c.greet(deadline)
	if err != nil {
		return err
	}
	for answer, done := login.Response(), false; !done; {
		if err := c.answer(answer, deadline); err != nil {
			return err
		}
		payload, err := c.packet()
		if err != nil {
			return err
		}
		if answer, done, err = login.Receive(payload); err != nil {
			return err
		}
	}
	return nil
}

// answer sends the next login packet, unless payload is nil.
func (c *conn) answer(payload []byte, deadline time.Time) error {
	if payload == nil {
		return nil
	}
	c.sequence++
	return c.Send(mywire.AppendPacket(nil, c.sequence, payload), deadline)
}

// greet reads the server's greeting, and starts TLS if both sides want it.
func (c *conn) greet(deadline time.Time) (*mywire.Login, error) {
	if err := c.Until(deadline); err != nil {
		return nil, err
	}
	payload, err := c.packet()
	if err != nil {
		return nil, err
	}
	if c.greeting, err = mywire.ParseGreeting(payload); err != nil {
		return nil, err
	}
	t, host := c.db.target, c.db.target.Hosts[0]
	login := &mywire.Login{
		Greeting: c.greeting, User: t.User, Password: t.Password(host, ""), Database: t.Database,
		Private: host.Socket(), TrustKey: t.TLS == "disable", Random: rand.Reader,
	}
	switch {
	case host.Socket() || t.TLS == "disable" || t.TLS == "prefer" && !c.greeting.TLS:
		return login, nil
	case !c.greeting.TLS:
		return nil, fmt.Errorf("the server has no TLS, but sslmode=%s demands it", t.TLS)
	case c.buffered():
		return nil, errors.New("the server sent data before the TLS handshake")
	}
	settings, err := dbtls.Files{}.Config(t, host)
	if err != nil {
		return nil, err
	}
	login.TLS, login.Private = true, true
	if err := c.answer(login.Header(), deadline); err != nil {
		return nil, err
	}
	c.Conn.Conn = tls.Client(c.Conn.Conn, settings) // the next write does the handshake
	return login, nil
}

func (c *conn) setUp(deadline time.Time) error {
	c.limit, c.replies = mywire.MaxPacketBytes, mywire.Reader{Next: c.packet, Greeting: c.greeting}
	for _, sql := range sessionSetup {
		if err := c.exec(deadline, sql); err != nil {
			return err
		}
	}
	const query = "SELECT @@max_allowed_packet, CONNECTION_ID(), DATABASE(), @@hostname, @@port, @@server_id"
	row, err := c.firstRow(deadline, 6, query)
	if err != nil {
		return err
	}
	c.direct, c.greeted = row[1] == strconv.FormatUint(c.greeting.ID, 10), time.Now()
	c.server = fmt.Sprintf("%s at %s:%s with the id %s", row[2], row[3], row[4], row[5])
	c.allowed, err = strconv.Atoi(row[0])
	return err
}
