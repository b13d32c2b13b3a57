package assess

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/cli/assess/estimate"
	"duva/cluster/netio/outbound"
	"duva/config"
	"duva/resp"
)

// server reads a server, or one node for each shard of a cluster.
type server struct {
	url       *url.URL
	conns     []*conn
	databases map[*estimate.Database]*database

	source estimate.Source
	survey *estimate.Survey

	began    time.Time
	times    schedule
	progress *progress
}

// parseURL parses and validates a URL. Its errors never quote the URL, which may contain a password.
func parseURL(text string) (*url.URL, error) {
	parsed, parametersErr := config.ParseRedisURL(text)
	u, err := url.Parse(parsed.Text)
	// An unescaped slash or similar in a password ends the host early, so later errors would reveal part of the
	// password.
	if err != nil || strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") || strings.Contains(u.Host, "=") {
		return nil, errors.New("invalid URL; use the form redis://user@host:6379, and pass a password that has " +
			"special characters with --requirepass-file")
	}
	if u.Scheme != "redis" && u.Scheme != "rediss" {
		return nil, errors.New("the URL must start with redis://, or rediss:// for TLS")
	}
	if parametersErr != nil {
		return nil, parametersErr
	}
	u.Path = "" // assess all databases, because used_memory covers them all
	return u, nil
}

func (s *server) connect(text, password string) (err error) {
	if s.url, err = parseURL(text); err != nil {
		return err
	}
	first, info, err := s.logIn(password)
	if err != nil {
		return err
	}
	if !info.Clustered() {
		return s.addNode(first, info)
	}
	slots, err := first.ask("CLUSTER", "SLOTS")
	if err != nil {
		return err
	}
	addresses := chooseNodes(slots, first.RemoteAddr().String(), info.Replica() && !info.Duva())
	if len(addresses) == 0 {
		return fmt.Errorf("%s reports no nodes with slots; specify a node in a working cluster", first.Name)
	}
	for _, address := range addresses {
		c, info, err := s.dial(address)
		if err != nil {
			return fmt.Errorf("every shard of the cluster must be readable: %w", err)
		}
		if err := s.addNode(c, info); err != nil {
			return err
		}
	}
	if info.Duva() {
		return s.mergeIfForwarding()
	}
	return nil
}

// logIn makes the first connection. It leaves the accepted credentials in s.url for later connections.
func (s *server) logIn(password string) (c *conn, info estimate.Info, err error) {
	for _, login := range logins(s.url.User, password) {
		s.url.User = login
		c, info, err = s.dial(s.url.Host)
		if err == nil || !refusedLogin.MatchString(err.Error()) {
			break
		}
	}
	password, _ = s.url.User.Password()
	s.source.Password = password != ""
	s.source.TLS = s.url.Scheme == "rediss"
	return c, info, err
}

var refusedLogin = regexp.MustCompile(`WRONGPASS|without any password configured`)

// logins returns the credentials to try, given those in the URL and a separately supplied password.
func logins(inURL *url.Userinfo, password string) []*url.Userinfo {
	word := inURL.Username()
	if _, complete := inURL.Password(); complete || word+password == "" {
		return []*url.Userinfo{inURL}
	}
	asUser := url.UserPassword(word, password)
	if password != "" && password != word {
		return []*url.Userinfo{asUser}
	}
	// A URL such as redis://word@host is ambiguous: redis-cli treats the word as a password, but it could also be a
	// user name. Try it as a password first. Sent as a user name, a password would end up in ACL LOG.
	return []*url.Userinfo{url.UserPassword("", word), asUser}
}

// readSettings fetches the settings that INFO does not report. It is the last step, because a managed server may reject
// CONFIG in any way, even by closing the connection.
func (s *server) readSettings() {
	s.source.Settings = estimate.Info{}
	// Ask for one setting first, so that a server that refuses CONFIG has to do so only once. Ask for each setting by
	// name, because a pattern would also fetch the passwords.
	for _, names := range [][]string{{"save"}, estimate.SettingNames()} {
		for _, name := range names {
			s.conns[0].queue("CONFIG", "GET", name)
		}
		replies, err := s.conns[0].flush()
		if err != nil || replies[0].Err() != "" {
			return
		}
		for i, reply := range replies {
			if len(reply.List) == 2 { // no release has all of the settings
				s.source.Settings[names[i]] = string(reply.List[1].Text)
			}
		}
	}
}

// mergeIfForwarding makes sure that each database is read through only one node if the source is a Duva cluster with
// `redirect forward`. In such a cluster, INFO counts only the node's own keys, while DBSIZE and SCAN cover all nodes.
func (s *server) mergeIfForwarding() error {
	var shown int64
	for _, db := range s.databases {
		if err := db.conn.use(db.Number); err != nil {
			return err
		}
		size, err := db.conn.ask("DBSIZE")
		if err != nil {
			return err
		}
		shown += size.Int
	}
	if shown > s.source.Keys()*3/2 {
		s.source.Merge()
	}
	return nil
}

// chooseNodes picks one address per shard from a CLUSTER SLOTS reply. asked is the address of the node that replied. If
// preferReplicas is set, it picks a replica wherever there is one, because a user who specifies a replica wants to keep
// the load off the masters.
func chooseNodes(slots resp.Value, asked string, preferReplicas bool) (chosen []string) {
	askedHost, _, _ := net.SplitHostPort(asked)
	masters := map[string]bool{}
	for _, slotRange := range slots.List {
		var nodes []string // the master comes first
		for _, n := range slotRange.List {
			if len(n.List) >= 2 {
				host := cmp.Or(string(n.List[0].Text), askedHost)
				nodes = append(nodes, net.JoinHostPort(host, strconv.FormatInt(n.List[1].Int, 10)))
			}
		}
		if len(nodes) == 0 || masters[nodes[0]] {
			continue
		}
		masters[nodes[0]] = true
		choice := 0
		if preferReplicas && len(nodes) > 1 {
			choice = max(1, slices.Index(nodes, asked))
		}
		chosen = append(chosen, nodes[choice])
	}
	return chosen
}

// dial connects to a node using the URL's credentials and certificates, and reads its INFO.
func (s *server) dial(address string) (*conn, estimate.Info, error) {
	u := *s.url
	u.Host = address
	// A cluster usually announces IP addresses, but its certificates are for the host name that the user gave.
	keepsName := net.ParseIP(u.Hostname()) != nil && net.ParseIP(s.url.Hostname()) == nil
	if keepsName {
		u.Host = s.url.Host
	}
	target, err := outbound.ParseRedisURL(u.String())
	if err != nil {
		return nil, nil, err
	}
	if keepsName {
		target.Address = address
	}
	redis, err := target.Dial(context.Background())
	if err != nil {
		return nil, nil, explain(target.Address, err)
	}
	c := &conn{RedisConn: redis}
	s.conns = append(s.conns, c)
	reply, err := c.ask("INFO", "all")
	if err != nil {
		return nil, nil, err
	}
	info := estimate.ParseInfo(string(reply.Text))
	switch {
	case info["sentinel_masters"] != "":
		err = fmt.Errorf("%s is a Sentinel; specify the address of its master or a replica", c.Name)
	case !strings.Contains(string(reply.Text), "# Keyspace"):
		err = fmt.Errorf("%s does not list its databases in INFO; if it is a proxy, specify the server behind it, or "+
			"an RDB file", c.Name)
	case info["loading"] == "1" || info["master_sync_in_progress"] == "1":
		err = fmt.Errorf("%s is still loading its keys; try again later", c.Name)
	}
	return c, info, err
}

func (s *server) addNode(c *conn, info estimate.Info) error {
	if info.Clustered() && info.Replica() {
		if _, err := c.ask("READONLY"); err != nil {
			return err
		}
	}
	// This command requires Redis 7.2. If the error is a connection failure instead, the next command reports it.
	if _, err := c.ask("CLIENT", "NO-TOUCH", "ON"); err != nil {
		s.source.Touched = true
	}
	c.addSearchInfo(info)
	databases := s.source.AddNode(info)
	if len(databases) == 0 && info.LinkDown() {
		return fmt.Errorf("%s is a replica with no keys and no link to its master; assess the master instead", c.Name)
	}
	for _, db := range databases {
		s.databases[db] = &database{Database: db, conn: c, cursor: "0"}
	}
	return nil
}

func (s *server) close() {
	for _, c := range s.conns {
		_ = c.Close()
	}
}

// explain adds the address and a suggested fix to a connection error or an error reply.
func explain(address string, err error) error {
	// The reply to an unknown command echoes its arguments, which may include the password or a key.
	cause, _, _ := strings.Cut(err.Error(), ", with args")
	quoted := strconv.Quote(address + ": " + strings.TrimSuffix(cause, "."))
	return fmt.Errorf("%s; %s", quoted[1:len(quoted)-1], remedy(err))
}

func remedy(err error) string {
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, unknownHost := errors.AsType[*net.DNSError](err)
	text := err.Error()
	switch code, _, _ := strings.Cut(text, " "); {
	case code == "NOAUTH":
		return "the server requires a password: save it in a file and add --requirepass-file FILE, or put it in " +
			"the URL, as in redis://:PASSWORD@host:6379. For an ACL user, use redis://USER@host:6379"
	case code == "WRONGPASS":
		return "check the password, and pass it with --requirepass-file FILE. For an ACL user, use redis://USER@host:6379"
	case code == "NOPERM":
		// Don't suggest a key pattern, which Redis rejects for a user who already has access to all keys.
		return "grant the user these permissions: ACL SETUSER name +@read +@connection +info +cluster|slots"
	case strings.Contains(text, "without any password configured"):
		return "omit the password, or specify its user, as in redis://user@host"
	case code == "ERR", code == "DENIED":
		return "if you cannot allow this on the server, assess one of its RDB files instead"
	case slices.Contains(unavailable, code):
		return "try again when the server is available"
	case untrusted:
		return "use the host name in the certificate, and for a private CA, add ?cacert=FILE to the URL"
	case strings.Contains(text, "certificate"):
		return "if the server requires a client certificate, add cert=FILE&key=FILE to the URL's parameters"
	case unknownHost, outbound.NobodyListens(err):
		return "check the host and port, and that the server is running"
	}
	// A server that expects a client certificate may reset the connection before we read its TLS alert.
	return "check the address and the network; a TLS port needs rediss://, and a plaintext port needs redis://; for " +
		"a client certificate, add cert=FILE&key=FILE to the URL's parameters"
}
