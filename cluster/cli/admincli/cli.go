package admincli

import (
	"cmp"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/netio/outbound"
	"duva/config"
	"duva/resp"
)

// cli is a parsed redis-cli command line.
type cli struct {
	host, socket   string
	port, database int
	user, password string
	hasPassword    bool // even an empty one, which is enough for a user with nopass
	follow, strict bool // -c and -e
	tls, insecure  bool
	files          config.Config // only the TLS file settings are used
	command        []string
	invalidURL     bool
}

// streaming lists the commands that CLI rejects, because they produce a stream of replies.
var streaming = []string{"subscribe", "psubscribe", "ssubscribe", "monitor", "sync", "psync"}

// CLI runs one command the way redis-cli does when its output is not a terminal. As in redis-cli, an error reply is
// ordinary output unless -e is given. Many health checks rely on this, because they send PING without a password.
func CLI(args, env []string, stdout, stderr io.Writer) error {
	c, err := parseCLI(args, env)
	if err != nil {
		return err
	}
	network, address := "tcp", net.JoinHostPort(c.host, strconv.Itoa(c.port))
	if c.socket != "" {
		network, address = "unix", outbound.FileAddress(c.socket)
	}
	for _, warning := range outbound.TLSFilesOf(&c.files).Warnings() {
		fmt.Fprintln(stderr, "warning:", warning)
	}
	reply, err := c.runAt(network, address, stderr)
	if address, moved := movedTo(reply); moved && c.follow {
		reply, err = c.runAt("tcp", address, stderr)
	}
	switch {
	case err != nil:
		return err
	case reply.Err() != "" && c.strict:
		return errors.New(reply.Err())
	}
	return outbound.Print(stdout, reply)
}

func parseCLI(args, env []string) (*cli, error) {
	c := &cli{port: 6379}
	c.password, c.hasPassword = config.ClientPassword(env)
	flags := c.flags()
	err := flags.Parse(args)
	c.command = flags.Args()
	switch {
	case c.invalidURL:
		return nil, errors.New("invalid URL after -u; expected redis://user:password@host:port/database, or " +
			"rediss:// for TLS, with special characters percent-encoded and no unsupported parameters")
	case err != nil:
	case len(c.command) == 0:
		err = errors.New("the command is missing")
	case slices.Contains(streaming, strings.ToLower(c.command[0])):
		err = fmt.Errorf("%s has many replies", c.command[0])
	default:
		return c, nil
	}
	var names []string
	flags.VisitAll(func(f *flag.Flag) { names = append(names, strings.Repeat("-", min(len(f.Name), 2))+f.Name) })
	return nil, fmt.Errorf("%w; this client sends one command and prints one reply, and its flags are %s; "+
		"for anything else, use the redis-cli of Redis", err, strings.Join(names, " "))
}

func (c *cli) flags() *flag.FlagSet {
	f := flag.NewFlagSet("", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.StringVar(&c.host, "h", "127.0.0.1", "")
	f.Func("p", "", func(text string) error { return setNumber(&c.port, text) })
	f.StringVar(&c.socket, "s", "", "")
	f.Func("n", "", func(text string) error { return setNumber(&c.database, text) })
	f.StringVar(&c.user, "user", "", "")
	for _, name := range []string{"a", "pass"} {
		f.Func(name, "", func(text string) error {
			c.password, c.hasPassword = text, true
			return nil
		})
	}
	f.BoolVar(&c.follow, "c", false, "")
	f.BoolVar(&c.strict, "e", false, "")
	f.BoolVar(&c.tls, "tls", false, "")
	f.BoolVar(&c.insecure, "insecure", false, "")
	f.StringVar(&c.files.TLSCACertFile, "cacert", "", "")
	f.StringVar(&c.files.TLSCertFile, "cert", "", "")
	f.StringVar(&c.files.TLSKeyFile, "key", "", "")
	f.Func("u", "", func(text string) error {
		c.invalidURL = c.invalidURL || !c.setURL(text)
		return nil // package flag would put the URL, including its password, in the error message
	})
	f.Bool("raw", true, "")
	f.Bool("no-auth-warning", true, "")
	return f
}

var leadingNumber = regexp.MustCompile(`^[+-]?[0-9]+`)

// setNumber reads a number as redis-cli does: it is decimal, whatever follows it is ignored, and an empty text is 0.
// Unlike redis-cli, it rejects other text, because a command must not reach database 0 by mistake.
func setNumber(n *int, text string) (err error) {
	if *n, err = strconv.Atoi(leadingNumber.FindString(cmp.Or(strings.TrimSpace(text), "0"))); err != nil {
		return errors.New("expected a number")
	}
	return nil
}

// urlWithUser splits a URL into its scheme, its user info and the rest. As in redis-cli, the user info may contain
// characters such as / and #. It ends at the first @, unless the host would then contain another.
var urlWithUser = regexp.MustCompile(`(?s)^(\w+://)([^@]*(?:@[^/?#]*)?)@(.*)$`)

// setURL applies the components that are present in a URL, and reports whether the URL is valid.
func (c *cli) setURL(text string) bool {
	if parts := urlWithUser.FindStringSubmatch(text); parts != nil {
		if c.setUserInfo(parts[2]) != nil {
			return false
		}
		text = parts[1] + parts[3]
	}
	parsed, parametersErr := config.ParseRedisURL(strings.TrimSpace(text))
	u, err := url.Parse(parsed.Text)
	if err != nil || parametersErr != nil || u.Opaque != "" || u.Scheme != "redis" && u.Scheme != "rediss" {
		return false
	}
	c.tls = c.tls || u.Scheme == "rediss"
	q, f := u.Query(), &c.files
	f.TLSCACertFile = cmp.Or(q.Get("cacert"), f.TLSCACertFile)
	f.TLSCertFile, f.TLSKeyFile = cmp.Or(q.Get("cert"), f.TLSCertFile), cmp.Or(q.Get("key"), f.TLSKeyFile)
	c.host = cmp.Or(u.Hostname(), c.host)
	return setNumber(&c.port, cmp.Or(u.Port(), strconv.Itoa(c.port))) == nil &&
		setNumber(&c.database, cmp.Or(strings.Trim(u.Path, "/"), strconv.Itoa(c.database))) == nil
}

// setUserInfo applies the part of a URL before the @. As in redis-cli, user info without a colon is the password.
func (c *cli) setUserInfo(info string) (err error) {
	if user, password, ok := strings.Cut(info, ":"); ok {
		if c.user, err = url.PathUnescape(user); err != nil {
			return err
		}
		info = password
	}
	c.password, err = url.PathUnescape(info)
	c.hasPassword = true
	return err
}

// runAt runs the command on the server at address.
func (c *cli) runAt(network, address string, stderr io.Writer) (reply resp.Value, err error) {
	nc, err := c.dial(network, address)
	if err != nil {
		return reply, err
	}
	conn := redisConn(nc)
	defer conn.Close()
	if c.hasPassword {
		auth := []string{"AUTH", c.password}
		if c.user != "" {
			auth = []string{"AUTH", c.user, c.password}
		}
		login, err := conn.Do(time.Time{}, auth...)
		if err != nil {
			return reply, err
		}
		if login.Err() != "" { // redis-cli continues too, because the server may not need a password
			fmt.Fprintln(stderr, "AUTH failed:", login.Err())
		}
	}
	if c.database != 0 {
		if _, err := conn.Ask("SELECT", strconv.Itoa(c.database)); err != nil {
			return reply, fmt.Errorf("SELECT %d: %w", c.database, err)
		}
	}
	return send(conn, c.command)
}

func (c *cli) dial(network, address string) (net.Conn, error) {
	d := &net.Dialer{Timeout: outbound.ConnectTime}
	if !c.tls {
		return d.Dial(network, address)
	}
	settings, err := outbound.TLSFilesOf(&c.files).Client()
	switch {
	case err != nil:
		return nil, err
	case c.insecure:
		settings.InsecureSkipVerify = true
	case c.files.TLSCACertFile != "":
		outbound.AcceptAnyName(settings) // as redis-cli does
	}
	return tls.DialWithDialer(d, network, address, settings)
}
