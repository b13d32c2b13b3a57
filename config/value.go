package config

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"duva/cache/typeconfig"
)

// Errors of wrong values. CONFIG SET returns them, so the texts are Redis's where it has one.
var (
	errNotInteger = errors.New("argument couldn't be parsed into an integer")
	errNotMemory  = errors.New("argument must be a memory value")
	errNotPart    = errors.New("argument must be a memory or percent value")
	errTooHigh    = errors.New("percentage argument must be less or equal to 100")
	errNotYesNo   = errors.New("argument must be 'yes' or 'no'")
	errSave       = errors.New("Invalid save parameters")
	errFileName   = errors.New("dbfilename can't be a path, just a filename")
	errNotTime    = errors.New("argument couldn't be parsed into a time")
	errOneValue   = errors.New("argument must be a single value")
	errNoPath     = errors.New("argument must be a path")
	errNoLabel    = errors.New("argument must have at most 255 bytes, and no control characters")
	errNoAddress  = errors.New("argument must be a host name or an address")
	errNoHostPort = errors.New("argument must be host:port")
)

const (
	maxBinds      = 16 // addresses in bind; the same limit as in Redis
	maxSavePoints = 64
)

// parse parses a value. Flags and files give it as one or more words, other sources always as one. Kinds
// with several values split the text at blanks again.
func (s *Setting) parse(words []string) (any, error) {
	if len(words) == 0 && s.Kind != Points { // "--save" without a value means no save points, as in Redis
		return nil, errOneValue
	}
	if s.Kind == Lines {
		return parseOrigins(words)
	}
	if s.Kind == renames {
		return parseRenames(words)
	}
	if s.Kind == Users {
		return parseUsers(words)
	}
	text := strings.Join(words, " ")
	if parse := lists[s.Kind]; parse != nil {
		return parse(strings.Fields(text))
	}
	if len(words) != 1 {
		return nil, errOneValue
	}
	switch s.Kind {
	case Number:
		n, ok := parseInt(text)
		if !ok {
			return nil, errNotInteger
		}
		return n, s.within(n)
	case fraction:
		f, err := strconv.ParseFloat(text, 64)
		if err != nil || !(f/2 > 0 && f < 1) { // a Bloom filter halves its rate
			return nil, errors.New("argument must be a number above 0 and below 1")
		}
		return f, nil
	case tolerance:
		return parseTolerance(text)
	case chunkSize:
		return parseChunkSize(text)
	case compactions:
		return typeconfig.ParseCompactions(text)
	case Octal:
		n, err := strconv.ParseUint(text, 8, 32)
		if err != nil {
			return nil, errNotInteger
		}
		return int64(n), s.within(int64(n))
	case Memory, Share:
		if s.Kind == Share && strings.HasSuffix(text, "%") {
			return parsePart(text)
		}
		n, ok := parseMemory(text)
		if !ok {
			return nil, errNotMemory
		}
		return n, s.within(n)
	case Part:
		return parsePart(text)
	case Seconds, Millis:
		return s.parseTime(text)
	case YesNo:
		yes := strings.EqualFold(text, "yes")
		if !yes && !strings.EqualFold(text, "no") {
			return nil, errNotYesNo
		}
		return yes, nil
	case Choice, Level:
		return s.choose(text)
	case Ciphers:
		return text, checkCiphers(text)
	case Letters:
		return parseEvents(text)
	case Path:
		if text == "" {
			return nil, errNoPath
		}
	case Name:
		if text == "" || text == "." || text == ".." || strings.ContainsAny(text, "/\\") {
			return nil, errFileName
		}
	case Address:
		if text != "" && !isHost(text) {
			return nil, errNoAddress
		}
	case Label:
		if len(text) > maxLabel || strings.ContainsFunc(text, unicode.IsControl) {
			return nil, errNoLabel
		}
	}
	return text, nil
}

// maxLabel is the greatest length of a value of the kind Label.
const maxLabel = 255

// MemoryPart is an amount of memory in bytes, or a percentage of other memory as a negative number.
type MemoryPart int64

// of returns the amount in bytes. whole is the memory to which a percentage refers.
func (p MemoryPart) of(whole int64) int64 {
	if p < 0 {
		return int64(float64(whole) * float64(-p) / 100)
	}
	return int64(p)
}

// String returns the value as CONFIG GET shows it.
func (p MemoryPart) String() string {
	return p.text(func(bytes int64) string { return strconv.FormatInt(bytes, 10) })
}

func (p MemoryPart) text(memory func(int64) string) string {
	if p < 0 {
		return strconv.FormatInt(-int64(p), 10) + "%"
	}
	return memory(int64(p))
}

// parsePart parses an amount of memory or a whole percentage.
func parsePart(text string) (any, error) {
	if n, ok := parseMemory(text); ok && n >= 0 {
		return n, nil
	}
	digits, unit := splitUnit(text)
	n, ok := parseInt(digits)
	switch {
	case !ok || unit != "%":
		return nil, errNotPart
	case n > 100:
		return nil, errTooHigh
	}
	return -n, nil // see MemoryPart
}

// lists has the parsers of the kinds whose values have several words.
var lists = map[Kind]func([]string) (any, error){
	Hosts:   parseHosts,
	Targets: parseTargets,
	Points:  parsePoints,
	Tongues: parseTongues,
	Output:  parseOutput, Percent: parsePercents,
}

func (s *Setting) within(n int64) error {
	if n < s.Min || n > s.Max {
		if s.Kind == Octal {
			return fmt.Errorf("argument must be between %o and %o inclusive", s.Min, s.Max)
		}
		return fmt.Errorf("argument must be between %d and %d inclusive", s.Min, s.Max)
	}
	return nil
}

// tick returns the unit of a number without a suffix.
func (s *Setting) tick() time.Duration {
	if s.Kind == Seconds {
		return time.Second
	}
	return time.Millisecond
}

// parseTime parses a number in the setting's unit, or a time as for parseDuration. The result
// must be a multiple of the setting's unit.
func (s *Setting) parseTime(text string) (any, error) {
	n, ok := parseInt(text)
	switch d, hasUnits := parseDuration(text); {
	case ok:
	case !hasUnits:
		return nil, errNotInteger
	case d == tooLong:
		n = math.MaxInt64 // out of range, so within returns an error
	case d%s.tick() != 0:
		return nil, errNotTime
	default:
		n = int64(d / s.tick())
	}
	if err := s.within(n); err != nil {
		return nil, err
	}
	return time.Duration(n) * s.tick(), nil
}

func (s *Setting) choose(text string) (any, error) {
	text = strings.ToLower(text)
	if other, ok := s.Also[text]; ok {
		text = other
	}
	if upper := strings.ToUpper(text); slices.Contains(s.Values, upper) {
		text = upper
	}
	if !slices.Contains(s.Values, text) {
		return nil, errors.New("argument(s) must be one of the following: " + strings.Join(s.Values, ", "))
	}
	if s.Kind == Level {
		var level slog.Level
		err := level.UnmarshalText([]byte(text))
		return level, err
	}
	return text, nil
}

func parseHosts(hosts []string) (any, error) {
	if len(hosts) > maxBinds {
		return nil, fmt.Errorf("argument must be at most %d addresses", maxBinds)
	}
	for _, h := range hosts {
		if h = strings.TrimPrefix(h, "-"); h != "*" && h != "::*" && !isHost(h) {
			return nil, errNoAddress
		}
	}
	if len(hosts) == 0 {
		return nil, errNoAddress
	}
	return hosts, nil
}

// isHost reports whether text is an address or a possible host name. It does not resolve the name.
func isHost(text string) bool {
	if net.ParseIP(text) != nil {
		return true
	}
	if text == "" || len(text) > 253 || text[0] == '-' {
		return false
	}
	for i := range len(text) {
		c := text[i] | 0x20
		if !('a' <= c && c <= 'z' || '0' <= text[i] && text[i] <= '9' || strings.IndexByte("-._", text[i]) >= 0) {
			return false
		}
	}
	return true
}

// maxTargets is the most addresses in join: as many as a cluster has members.
const maxTargets = 255

// parseTargets accepts a list of "host:port" or "[v6]:port", each perhaps with "@port" for the cluster port, and a
// single "host port" as replicaof has it. An empty text and "no one" mean no address.
func parseTargets(words []string) (any, error) {
	words = slices.DeleteFunc(strings.Split(strings.Join(words, ","), ","), func(w string) bool { return w == "" })
	switch {
	case len(words) == 2 && strings.EqualFold(words[0], "no") && strings.EqualFold(words[1], "one"):
		return []string(nil), nil
	case len(words) == 2 && isPort(words[1]):
		words = []string{net.JoinHostPort(words[0], words[1])}
	case len(words) > maxTargets:
		return nil, fmt.Errorf("argument must be at most %d addresses", maxTargets)
	}
	var all []string
	for _, w := range words {
		address, cluster, given := strings.Cut(w, "@")
		host, port, err := net.SplitHostPort(address)
		if err != nil || !isPort(port) || !isHost(host) || given && !isPort(cluster) {
			return nil, errNoHostPort
		}
		all = append(all, w)
	}
	return all, nil
}

// isPort reports whether text is the number of a port.
func isPort(text string) bool {
	n, ok := parseInt(text)
	return ok && n >= 1 && n <= 65535
}

// parsePoints parses pairs of seconds and changes. No words mean no save points.
func parsePoints(words []string) (any, error) {
	if len(words)%2 != 0 || len(words) > 2*maxSavePoints {
		return nil, errSave
	}
	var points []SavePoint
	for i := 0; i < len(words); i += 2 {
		after, ok := parseInt(words[i])
		changes, also := parseInt(words[i+1])
		if !ok || !also || after < 1 || after > math.MaxInt32 || changes < 0 || changes > math.MaxInt32 {
			return nil, errSave
		}
		points = append(points, SavePoint{time.Duration(after) * time.Second, changes})
	}
	return points, nil
}

// put stores a value that parse has returned.
func (s *Setting) put(c *Config, value any) {
	if change, ok := value.(outputChange); ok {
		change.applyTo(s.field(c).(*OutputLimits))
		return
	}
	if l, ok := value.(letters); ok {
		c.Events, c.MoreEvents = l.events, l.more
		return
	}
	to := reflect.ValueOf(s.field(c)).Elem()
	to.Set(reflect.ValueOf(value).Convert(to.Type()))
}

// text returns the value in the form of CONFIG GET, which parse accepts: memory in bytes, times in the
// setting's unit, yes or no.
func (s *Setting) text(c *Config) string {
	if s.Kind == tolerance {
		return toleranceText(*s.field(c).(*float64))
	}
	switch p := s.field(c).(type) {
	case *time.Duration:
		return strconv.FormatInt(int64(*p/s.tick()), 10)
	case *slog.Level:
		return strings.ToLower(p.String())
	case *bool:
		if *p {
			return "yes"
		}
		return "no"
	case *int:
		if s.Kind == Octal {
			return strconv.FormatInt(int64(*p), 8)
		}
		return strconv.Itoa(*p)
	case *[]string:
		return strings.Join(*p, " ")
	case *[]float64:
		return join(*p, " ", PercentText)
	case *[]Origin:
		return join(*p, "\n", func(o Origin) string { return o.String() })
	case *[]Rename:
		return join(*p, "\n", Rename.line)
	case *[]User: // CONFIG GET does not show them
		return join(*p, "\n", User.line)
	case *[]SavePoint:
		return join(*p, " ", SavePoint.String)
	case *Events:
		return letters{*p, c.MoreEvents}.String()
	case fmt.Stringer:
		return p.String()
	default:
		return fmt.Sprint(reflect.ValueOf(p).Elem().Interface())
	}
}

// join returns the texts of all elements, with a separator between them.
func join[T any](list []T, separator string, text func(T) string) string {
	texts := make([]string, len(list))
	for i := range list {
		texts[i] = text(list[i])
	}
	return strings.Join(texts, separator)
}

// want describes the accepted values, for faults, the usage text and the manual.
func (s *Setting) want() string {
	switch s.Kind {
	case Number:
		return s.bounds("", func(n int64) string { return strconv.FormatInt(n, 10) })
	case Octal:
		return s.bounds("octal, ", func(n int64) string { return strconv.FormatInt(n, 8) })
	case Memory:
		return s.bounds("memory (kb, mb, gb), ", memoryText)
	case Part, Share:
		return "memory (kb, mb, gb), or 1% to 100%"
	case Seconds:
		return s.bounds("", func(n int64) string { return strconv.FormatInt(n, 10) + "s" })
	case Millis:
		return s.bounds("", func(n int64) string { return shortTime(time.Duration(n) * time.Millisecond) })
	case YesNo:
		return "yes or no"
	case Choice, Level:
		return strings.Join(s.Values, ", ")
	case Points:
		return "pairs: seconds changes"
	case Lines:
		return "pattern URL [option value]..."
	case renames:
		return "command new-name"
	case Users:
		return "name [rule]..."
	case Hosts:
		return "up to 16 addresses"
	case Targets:
		return "host:port, or several separated by commas"
	case Output:
		return "groups of four: normal, replica or pubsub, hard and soft limit (kb, mb, gb), seconds"
	case Percent:
		return "numbers from 0 to 100"
	case Letters:
		return string(s.Kind)
	case Text, Secret:
		return "a string"
	case Label:
		return "a string of up to 255 bytes"
	}
	return "a " + string(s.Kind)
}

func (s *Setting) bounds(before string, show func(int64) string) string {
	if s.Max >= math.MaxInt32 {
		return before + show(s.Min) + " or more"
	}
	return before + show(s.Min) + " to " + show(s.Max)
}
