package assess

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"runtime"
	"strings"
	"time"

	"duva/cluster/cli/assess/estimate"
	"duva/cluster/node"
	"duva/cluster/session"
	"duva/config"
	"duva/persist/rdb"
)

// schedule holds each step's deadline, relative to the start. The steps are a survey of the keys' sizes, a search for
// huge keys, and fetching the sampled values. At its deadline, a step ends with the results that it has, except that a
// minimum number of values is always fetched.
type schedule struct {
	survey      time.Duration
	wholeSurvey time.Duration // the survey's deadline if it is on track to see all keys by then
	search      time.Duration
	fetch       time.Duration
}

// usualSchedule leaves enough time to measure the sample and still finish within a minute.
var usualSchedule = schedule{
	survey:      4 * time.Second,
	wholeSurvey: 40 * time.Second,
	search:      45 * time.Second,
	fetch:       52 * time.Second,
}

// Run assesses an RDB file, or the server at a URL or address, and prints the report. password is used if the URL has
// none. If stderr is a terminal, Run shows its progress there.
func Run(target, password string, stdout, stderr io.Writer) error {
	parsed, _ := config.ParseRedisURL(target) // parseURL reports the error
	for _, warning := range parsed.Warnings() {
		fmt.Fprintln(stderr, "warning:", warning)
	}
	p := newProgress(stderr)
	report, err := assess(target, password, usualSchedule, p)
	p.clear()
	if err != nil {
		return err
	}
	_, err = io.WriteString(stdout, report)
	return err
}

var hostAndPort = regexp.MustCompile(`^([\w.-]+|\[[\w:.]+\]):\d{1,5}$`)

func assess(target, password string, times schedule, p *progress) (report string, err error) {
	if _, err := os.Stat(target); err != nil && hostAndPort.MatchString(target) {
		target = "redis://" + target
	}
	var survey *estimate.Survey
	if strings.Contains(target, "://") {
		survey, err = surveyServer(target, password, times, p)
	} else {
		survey, err = surveyFile(target, p)
	}
	if err != nil {
		return "", err
	}
	p.show("Measuring the sample", 0, 0)
	result, err := survey.Estimate()
	if err != nil {
		return "", err
	}
	return result.Report(session.NewTable(node.Commands), runtime.GOMAXPROCS(0)), nil
}

func surveyServer(url, password string, times schedule, p *progress) (*estimate.Survey, error) {
	s := &server{times: times, progress: p, databases: map[*estimate.Database]*database{}}
	defer s.close()
	if err := s.connect(url, password); err != nil {
		return nil, err
	}
	s.began = time.Now()
	s.survey = estimate.NewSurvey(&s.source)
	if err := s.surveyKeys(); err != nil {
		return nil, err
	}
	if err := s.searchHugeKeys(); err != nil {
		return nil, err
	}
	if err := s.fetchSample(); err != nil {
		return nil, err
	}
	s.readSettings()
	s.readIndexes()
	return s.survey, nil
}

func surveyFile(name string, p *progress) (*estimate.Survey, error) {
	const want = "specify an RDB file, or a URL such as redis://user@host:6379"
	file, err := os.Open(name)
	if failure, ok := errors.AsType[*fs.PathError](err); ok && strings.ContainsAny(name, "@:=") {
		err = failure.Err // the name may be a mistyped URL with a password
	}
	if err != nil {
		return nil, fmt.Errorf("%w; %s", err, want)
	}
	defer file.Close()
	in := &progressReader{in: file, progress: p}
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
		in.size = info.Size()
	}
	survey, err := estimate.SurveyFile(in, in.size)
	switch {
	case err == nil:
		return survey, nil
	case in.read == 0 || errors.Is(err, rdb.ErrMagic):
		return nil, fmt.Errorf("%s is not an RDB file; decompress it if it is compressed, or %s", name, want)
	}
	return nil, fmt.Errorf("read %s: %s; copy or save the file again, or assess the running server", name,
		withoutData(err))
}

// withoutData returns the message of an RDB error, without the key or any value that it may quote.
func withoutData(err error) string {
	damage, ok := errors.AsType[*rdb.Error](err)
	if !ok {
		return err.Error()
	}
	cause, _, _ := strings.Cut(damage.Err.Error(), `"`)
	return fmt.Sprintf("offset %d: %s", damage.Offset, strings.TrimRight(cause, ": "))
}
