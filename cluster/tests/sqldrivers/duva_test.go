//go:build interop

package sqldrivers

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/cluster/tests/testnode"
	"duva/resp"
	"duva/resp/proctest"
)

// absent is the text of a null reply.
const absent = "(nil)"

// duva is a standalone server, and one of its clients.
type duva struct {
	*proctest.Process
	t       testing.TB
	address string
	client  *proctest.Client
}

// line returns the flag of an origin. options has spaces between its words, and more has whole words.
func (db *database) line(pattern, options string, more ...string) []string {
	return slices.Concat([]string{"--origin", pattern, db.url, "timeout", "30s"}, strings.Fields(options), more)
}

// recommended has about half of the clauses for each product, and each clause for some product.
var recommended = testnode.Recommend(`Contract/PostgreSQL/[A-E]`, `Contract/M\w*/[F-Z]`)

func start(t testing.TB, flags ...[]string) *duva { return startIn(t, t.TempDir(), flags...) }

func startIn(t testing.TB, dir string, flags ...[]string) *duva {
	port := porttest.Free(t, 1)[0]
	args := append([]string{"--port", strconv.Itoa(port), "--dir", dir}, slices.Concat(flags...)...)
	cmd := exec.Command(porttest.Program(t), args...)
	cmd.Env = recommended.Environment(t)
	process := proctest.StartServer(t, cmd)
	return duva{Process: process, t: t, address: porttest.Address(port)}.connect()
}

// connect returns the server with a new client.
func (d duva) connect() *duva {
	d.client = proctest.Connect(d.t, "tcp", d.address)
	return &d
}

// do returns the text of a command's reply or error.
func (d *duva) do(args ...string) string { return text(d.client.Do(args...)) }

// text returns a reply with spaces between its elements, or the error.
func text(v resp.Value, err error) string {
	switch {
	case err != nil:
		return err.Error()
	case v.Null:
		return absent
	case v.Kind == resp.KindInt:
		return strconv.FormatInt(v.Int, 10)
	}
	var elements []string
	for _, element := range v.List {
		elements = append(elements, text(element, nil))
	}
	return string(v.Text) + strings.Join(elements, " ")
}

// expect checks the reply to a command, which has spaces between its words.
func (d *duva) expect(command, want string) {
	d.t.Helper()
	assert.Equal(d.t, want, d.do(strings.Fields(command)...), command)
}

// expectMatch is expect with a regular expression.
func (d *duva) expectMatch(command, want string) {
	d.t.Helper()
	assert.Regexp(d.t, want, d.do(strings.Fields(command)...), command)
}

// await repeats a command until its reply matches a regular expression.
func (d *duva) await(command, want string) {
	d.t.Helper()
	proctest.Await(d.t, func() error {
		if got := d.do(strings.Fields(command)...); !regexp.MustCompile(want).MatchString(got) {
			return fmt.Errorf("%s returns %q, want %q; the origins are %s", command, got, want, d.do("ORIGIN", "LIST"))
		}
		return nil
	})
}

// info returns the number behind a label in INFO.
func (d *duva) info(label string) (value float64) {
	_, rest, _ := strings.Cut(d.do("INFO", "everything"), label)
	_, err := fmt.Sscan(rest, &value)
	require.NoError(d.t, err, label)
	return value
}
