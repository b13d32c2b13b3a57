package assess

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/cli/assess/estimate"
	"duva/cluster/duvatest"
	"duva/cluster/tests/porttest"
	"duva/persist/rdb"
	"duva/resp"
	"duva/resp/proctest"
)

var (
	patient = schedule{survey: time.Hour, search: time.Hour, fetch: time.Hour}
	hurried = schedule{search: time.Hour, fetch: time.Hour} // the survey ends after one SCAN
)

const readerRules = "ACL SETUSER reader on >s3cret %R~* +@read +@connection +info +cluster|slots -keys"

func report(t *testing.T, target string, times schedule) string {
	text, err := assess(target, "", times, newProgress(io.Discard))
	require.NoError(t, err)
	return text
}

// rawBytes returns the estimate without compression.
func rawBytes(t *testing.T, report string) float64 {
	m := regexp.MustCompile(`^.* and ([\d.]+) MB without\.\n`).FindStringSubmatch(report)
	require.NotNil(t, m, report)
	megabytes, _ := strconv.ParseFloat(m[1], 64)
	return megabytes * (1 << 20)
}

func do(t *testing.T, c *proctest.Client, command string) resp.Value {
	v, err := c.Do(strings.Fields(command)...)
	require.NoError(t, err, "%.80s", command)
	return v
}

// repeat runs a command for each number below n, which replaces its #.
func repeat(t *testing.T, c *proctest.Client, n int, command string) {
	var all [][]string
	for i := range n {
		all = append(all, strings.Fields(strings.ReplaceAll(command, "#", strconv.Itoa(i))))
	}
	for batch := range slices.Chunk(all, 200) {
		require.NoError(t, c.Send(batch...))
		for range batch {
			_, err := c.Receive()
			require.NoError(t, err)
		}
	}
}

func fact(t *testing.T, c *proctest.Client, name string) float64 {
	n, err := strconv.ParseFloat(estimate.ParseInfo(string(do(t, c, "INFO all").Text))[name], 64)
	require.NoError(t, err, name)
	return n
}

// fill writes small keys into two databases, and a key of 3 MB of each type.
func fill(t *testing.T, c *proctest.Client) {
	text := strings.Repeat("private.", 125)
	repeat(t, c, 100, "HSET user:# name private")
	do(t, c, "SELECT 3")
	repeat(t, c, 5000, "SET row:# private EX 9000")
	do(t, c, "SETRANGE row:0 3000000 private")
	repeat(t, c, 2, "HSET files # "+strings.Repeat(text, 1500))
	for _, add := range []string{"RPUSH list", "SADD set", "HSET hash #", "ZADD zset #", "XADD stream * f"} {
		repeat(t, c, 3000, add+" #"+text)
	}
}

func startDuva(t *testing.T) (address string, c *proctest.Client) {
	address = duvatest.Run(t).Addr()
	return address, proctest.Connect(t, "tcp", address)
}

func TestHugeKeysAreFoundAndReadInParts(t *testing.T) {
	address, c := startDuva(t)
	assert.Contains(t, report(t, "redis://"+address, patient), "It has no keys")
	fill(t, c)
	do(t, c, readerRules)
	used := fact(t, c, "used_memory")
	for _, times := range []schedule{patient, hurried} {
		sent := fact(t, c, "total_net_output_bytes")
		text := report(t, "redis://reader:s3cret@"+address, times)
		assert.InEpsilon(t, used, rawBytes(t, text), 0.1, text)
		assert.NotRegexp(t, "private|s3cret|is a guess|NO-TOUCH", text)
		assert.Less(t, fact(t, c, "total_net_output_bytes")-sent, 4e6)
	}
}

func TestWhatCannotBeReadIsCalledAGuess(t *testing.T) {
	address, c := startDuva(t)
	repeat(t, c, 2, "RPUSH open:files "+strings.Repeat("x", 2<<20))
	repeat(t, c, 100, "SETRANGE closed:# 50000 x")
	do(t, c, readerRules+" resetkeys ~open:* -client")
	text := report(t, "redis://reader:s3cret@"+address, patient)
	assert.InEpsilon(t, fact(t, c, "used_memory"), rawBytes(t, text), 0.1, text)
	assert.Regexp(t, "(?s)is a guess.*not seen.*could not be read.*NO-TOUCH", text)
	assert.NotContains(t, text, "closed")
	assert.Less(t, fact(t, c, "total_net_output_bytes"), 1e6)
}

func TestErrorsNameTheRemedyAndNoSecret(t *testing.T) {
	address, c := startDuva(t)
	do(t, c, "SET s3cret s3cret")
	for _, command := range []string{"info", "scan", "memory", "dump"} {
		do(t, c, fmt.Sprintf("ACL SETUSER no%s on >s3cret ~* +@all -%[1]s", command))
	}
	file := func(content []byte) string {
		name := filepath.Join(t.TempDir(), "dump.rdb")
		require.NoError(t, os.WriteFile(name, content, 0o600))
		return name
	}
	truncated := new(rdb.Encoder).AppendHead(rdb.AppendHeader(nil, rdb.Header{}), []byte("s3cret"), 9, 0)
	unused := porttest.Address(porttest.Free(t, 1)[0])
	for target, want := range map[string]string{
		"redis://noinfo:s3cret@" + address:   "'info'.*ACL SETUSER",
		"redis://noscan:s3cret@" + address:   "'scan'.*ACL SETUSER",
		"redis://nomemory:s3cret@" + address: "'memory.*ACL SETUSER",
		"redis://nodump:s3cret@" + address:   "'dump'.*ACL SETUSER",
		"redis://nodump:s3cret2@" + address:  "WRONGPASS.*--requirepass-file",
		"redis://nodump@" + address:          "WRONGPASS.*--requirepass-file",
		"redis://:s3cret@" + unused:          "refused; check the host",
		"redis://u:s3cret/x@" + address:      "invalid URL",
		"http://u:s3cret@" + address:         "must start with redis://",
		"localhost,password=s3cret":          "or a URL such as",
		"redis://localhost,password=s3cret":  "invalid URL",
		"u:s3cret@" + address:                "or a URL such as",
		file([]byte("s3cret")):               "is not an RDB file",
		file(truncated):                      "ends too early; copy",
	} {
		var out strings.Builder
		err := Run(target, "", &out, &out)
		require.Error(t, err, target)
		assert.Regexp(t, want, err.Error())
		assert.NotContains(t, err.Error(), "s3cret")
		assert.Empty(t, out.String())
	}
}

func TestEachShardIsReadOnceAndAtAReplicaIfTheUserNamesOne(t *testing.T) {
	slotRange := func(ports ...int64) resp.Value {
		fields := make([]resp.Value, 2)
		for _, port := range ports {
			fields = append(fields, resp.Value{List: []resp.Value{{}, {Int: port}}})
		}
		return resp.Value{List: fields}
	}
	slots := resp.Value{List: []resp.Value{slotRange(1, 2, 3), slotRange(4), slotRange(1, 3, 2), slotRange(5, 6)}}
	assert.Equal(t, []string{"h:1", "h:4", "h:5"}, chooseNodes(slots, "h:4", false))
	assert.Equal(t, []string{"h:3", "h:4", "h:6"}, chooseNodes(slots, "h:3", true))
}

func TestAPauseIsAsLongAsItsPipeline(t *testing.T) {
	at := time.UnixMilli
	assert.Equal(t, at(120), pauseEnd(at(100), at(100), at(110)))
	assert.Equal(t, at(119), pauseEnd(at(99), at(100), at(110)))
	assert.Equal(t, at(118), pauseEnd(at(0), at(100), at(110)), "a long rest allows no long burst")
}

func TestProgressOverwritesItsLine(t *testing.T) {
	var out strings.Builder
	p := &progress{out: &out}
	p.show("Read", 500, 1000)
	p.show("Read", 501, 1000)
	p.clear()
	assert.Equal(t, "Read: 50%\r         \r", out.String())
}

func TestAnAddressNeedsNoSchemeOfRedis(t *testing.T) {
	address, _ := startDuva(t)
	for _, scheme := range []string{"", "valkey://"} {
		assert.Contains(t, report(t, scheme+address, patient), "It has no keys")
	}
}

func TestALoneWordInAURLIsAPasswordOrAUser(t *testing.T) {
	address, c := startDuva(t)
	do(t, c, "ACL SETUSER admin on >other ~* +@all")
	do(t, c, "ACL SETUSER guest on nopass ~* +@all")
	assert.NotContains(t, report(t, "redis://guest@"+address, patient), "--requirepass-file")
	do(t, c, "CONFIG SET requirepass s3cret")
	for _, login := range [][2]string{{"s3cret", ""}, {"s3cret", "s3cret"}, {"admin", "other"}} {
		var out strings.Builder
		require.NoError(t, Run("redis://"+login[0]+"@"+address, login[1], &out, &out), login)
		assert.Regexp(t, "duva .*--requirepass-file", out.String())
		assert.Empty(t, do(t, c, "ACL LOG").List, login)
	}
	assert.Contains(t, report(t, "redis://guest@"+address, patient), "It has no keys")
}

func TestTheReportKeepsOrNamesTheSettingsThatApplicationsNotice(t *testing.T) {
	address, c := startDuva(t)
	do(t, c, "SET k v")
	assert.NotRegexp(t, "--timeout|--notify|--client|busy-reply", report(t, address, patient))

	do(t, c, "CONFIG SET notify-keyspace-events E$ timeout 60 slowlog-log-slower-than -1 lua-time-limit 100")
	_, err := c.Do("CONFIG", "SET", "client-output-buffer-limit", "pubsub 0 0 0", "locale-collate", "C")
	require.NoError(t, err)
	do(t, c, "CONFIG SET cf-bucket-size 4 ts-duplicate-policy last ts-compaction-policy avg:1M:7d;max:1h:0")
	text := strings.Join(strings.Fields(report(t, address, patient)), " ")
	for _, want := range []string{
		"--cf-bucket-size 4", "--ts-duplicate-policy last", "--ts-compaction-policy 'avg:1M:7d;max:1h:0",
		"--notify-keyspace-events '$E'", "--timeout 60", "--slowlog-log-slower-than -1", "pubsub 0 0 0'",
		"busy-reply-threshold 100", "locale-collate C",
	} {
		assert.Contains(t, text, want)
	}
	assert.NotContains(t, text, "--busy-reply-threshold")
}

func TestAnUnusedParameterOfTheURLGetsAWarning(t *testing.T) {
	address, _ := startDuva(t)
	var warnings strings.Builder
	require.NoError(t, Run("redis://"+address+"?protocol=3&db=1", "", new(strings.Builder), &warnings))
	assert.Contains(t, warnings.String(), "the parameter protocol of the URL has no effect")
	assert.Error(t, Run("redis://"+address+"?password=a", "", new(strings.Builder), &warnings))
	u, err := parseURL("redis://" + address + "?ssl=true")
	require.NoError(t, err)
	assert.Equal(t, "rediss", u.Scheme)
}
