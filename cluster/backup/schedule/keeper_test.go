package schedule

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/backup"
	"duva/cluster/backup/store"
	"duva/cluster/backup/store/storetest"
	"duva/cluster/findings"
	"duva/config"
)

var quiet = slog.New(slog.DiscardHandler)

// dumpOf returns an RDB file without a checksum that has one key for each letter.
func dumpOf(keys string) string {
	text := "REDIS0009\xfe\x00"
	for _, key := range keys {
		text += "\x00\x01" + string(key) + "\x01v"
	}
	return text + "\xff" + strings.Repeat("\x00", 8)
}

// server is a Source with a clock and a Keeper.
type server struct {
	t      *testing.T
	cfg    *config.Config
	keeper *Keeper
	now    time.Time
	state  State
	dump   string
	fault  error
	report findings.Backups
}

func (s *server) State() State              { return s.state }
func (s *server) Setup() backup.Setup       { return backup.Setup{} }
func (s *server) Report(b findings.Backups) { s.report = b }

func (s *server) Dump(_ context.Context, w io.Writer) error {
	_, err := io.WriteString(w, s.dump)
	return cmp.Or(err, s.fault)
}

func newServer(t *testing.T, location string, s3 config.S3) *server {
	s := &server{t: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), state: State{true, true, "cluster", 0}}
	s.cfg = &config.Config{S3: s3, Backup: config.Backup{To: location, RestoreFrom: location, Every: time.Hour, Keep: 1}}
	s.restart()
	return s
}

func (s *server) restart() {
	s.keeper = New(s.cfg, s, quiet)
	s.keeper.now, s.keeper.timeouts = func() time.Time { return s.now }, store.Timeouts{Stall: time.Minute}
}

// after lets some hours pass, and takes a step with these keys.
func (s *server) after(hours time.Duration, keys string) {
	s.now, s.dump = s.now.Add(hours*time.Hour), dumpOf(keys)
	s.keeper.step(s.t.Context())
}

func (s *server) fetch() string {
	var b bytes.Buffer
	_, err := Fetch(s.t.Context(), s.cfg, &b, quiet)
	if err != nil {
		return err.Error()
	}
	return b.String()
}

func (s *server) files() []string {
	names, err := s.keeper.store.List(s.t.Context())
	require.NoError(s.t, err)
	return names
}

const (
	subfolder = "/eu/prod"
	inBucket  = "s3://" + storetest.Bucket + "/duva" + subfolder
)

// livesThrough checks the usual life of a store whose location ends with subfolder.
func livesThrough(t *testing.T, location string, s3 config.S3) {
	s := newServer(t, location, s3)
	require.NoError(t, CheckTarget(t.Context(), s.cfg))
	assert.Contains(t, s.fetch(), location+" has no backup; check the location")
	s.after(0, "abc")
	s.after(1, "abcd")
	assert.EqualValues(t, 4, s.report.Keys)
	assert.Len(t, s.files(), 2)
	s.restart()
	s.after(0, "x")
	assert.Equal(t, dumpOf("abcd"), s.fetch(), "the period has its backup")
	s.after(1, "")
	s.restart()
	s.after(1, "e")
	assert.Empty(t, s.report.Fault)
	assert.Len(t, s.files(), 4)
	assert.Equal(t, dumpOf("e"), s.fetch())
	s.cfg.Backup.RestoreFrom += "/" + s.report.BeforeLoss
	assert.Equal(t, dumpOf("abcd"), s.fetch())

	s.cfg.Backup.RestoreFrom = strings.TrimSuffix(location, subfolder)
	hint := "subfolders have RDB files, such as eu/prod/" + s.report.BeforeLoss
	assert.Contains(t, s.fetch(), hint)
	assert.ErrorIs(t, CheckSource(t.Context(), s.cfg), ErrNoBackup)
}

func TestBackupsAreTakenPrunedAndFetched(t *testing.T) {
	dir := t.TempDir() + subfolder
	require.NoError(t, os.MkdirAll(dir, 0o700))
	livesThrough(t, dir, config.S3{})
	livesThrough(t, inBucket, storetest.StartMock(t).Settings)
}

func TestOnlyAReadyLeaderTakesBackupsAndFollowersReportThem(t *testing.T) {
	dir := t.TempDir()
	leader, follower := newServer(t, dir, config.S3{}), newServer(t, dir, config.S3{})
	leader.state.Ready, follower.state.Leads = false, false
	leader.after(0, "a")
	follower.after(0, "a")
	assert.Empty(t, follower.files())
	leader.state.Ready = true
	leader.after(0, "ab")
	follower.after(0, "ab")
	assert.EqualValues(t, 2, follower.report.Keys)
	assert.Equal(t, leader.report, follower.report)
}

// A killed process is one whose requests all fail from some point on.
func TestTheNewestGoodBackupSurvivesAFailureOfEachRequest(t *testing.T) {
	simtest.Slow(t)
	for _, how := range []struct{ killed, takesEffect bool }{{true, false}, {false, false}, {false, true}} {
		for at := 1; ; at++ {
			mock, requests := storetest.StartMock(t), 0
			s := newServer(t, inBucket, mock.Settings)
			s.after(0, "a")
			mock.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
				requests++
				if requests < at || requests > at && !how.killed {
					serve(w, r)
					return
				}
				if how.takesEffect {
					serve(httptest.NewRecorder(), r)
				}
				storetest.Refuse(w, http.StatusInsufficientStorage, "StorageFull")
			})
			s.after(1, "ab")
			mock.SetFault(nil)
			if requests < at {
				require.Greater(t, at, 8)
				break
			}
			assert.Contains(t, s.report.Fault, "StorageFull", "%+v at %d", how, at)
			require.Equal(t, dumpOf("ab"[:s.report.Keys]), s.fetch(), "%+v at %d", how, at)
			require.NotZero(t, s.report.Keys)
			s.restart()
			for range 3 {
				s.after(1, "abc")
			}
			assert.Empty(t, s.report.Fault)
			assert.Len(t, s.files(), 2, "%+v at %d", how, at)
		}
	}
}

func TestAFileThatDoesNotReadBackIsNoBackup(t *testing.T) {
	mock := storetest.StartMock(t)
	s := newServer(t, inBucket, mock.Settings)
	s.after(0, "a")
	mock.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
		r.Body = io.NopCloser(strings.NewReader(dumpOf("ax")))
		serve(w, r)
	})
	s.after(1, "ab")
	assert.Contains(t, s.report.Fault, "SHA-256")
	mock.SetFault(nil)
	s.dump = s.dump[:15]
	s.keeper.step(t.Context())
	assert.Contains(t, s.report.Fault, "read back")
	assert.EqualValues(t, 2, s.report.Failures)
	assert.Equal(t, dumpOf("a"), s.fetch())
	assert.Len(t, s.files(), 2)
}

func TestAFailedWriteLeavesTheLastBackup(t *testing.T) {
	s := newServer(t, t.TempDir(), config.S3{})
	s.after(0, "a")
	s.fault = syscall.ENOSPC
	s.after(1, "ab")
	assert.Contains(t, s.report.Fault, syscall.ENOSPC.Error())
	assert.Equal(t, dumpOf("a"), s.fetch())
	assert.Len(t, s.files(), 2)
}

func TestPruningSparesTheFilesOfOthers(t *testing.T) {
	dir := t.TempDir()
	s, other := newServer(t, dir, config.S3{}), newServer(t, dir, config.S3{})
	s.state.Cluster, s.cfg.Dir, s.cfg.Backup.Keep = "", t.TempDir(), 2
	other.after(100, "x")
	theirs := backup.Name{Time: s.now, Owner: other.keeper.owner, Number: 1}
	for _, name := range []string{"dump.rdb", "dump.rdb.tmp", theirs.Data(), theirs.Data() + ".tmp"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}
	foreign := other.files()
	s.after(0, "a")
	require.NoError(t, os.WriteFile(filepath.Join(dir, s.report.File+".tmp"), nil, 0o600))
	for range 3 {
		s.restart()
		s.after(48, "a")
	}
	assert.Subset(t, s.files(), foreign)
	assert.Len(t, s.files(), len(foreign)+4)
	assert.Equal(t, other.report.File, s.report.Rival)
}

func TestADamagedBackupFailsTheRestoreButNotTheNextBackup(t *testing.T) {
	for i := range 2 { // the manifest, and the RDB file
		dir := t.TempDir()
		s := newServer(t, dir, config.S3{})
		s.after(0, "a")
		require.NoError(t, os.WriteFile(filepath.Join(dir, s.files()[i]), []byte(dumpOf("x")), 0o600))
		assert.Contains(t, s.fetch(), "is damaged")
		s.restart()
		s.after(1, "ab")
		assert.Equal(t, dumpOf("ab"), s.fetch())
	}
}

func TestTheCheckReadsTheBackup(t *testing.T) {
	dir := t.TempDir()
	s := newServer(t, dir, config.S3{})
	s.after(0, "a")
	require.NoError(t, CheckSource(t.Context(), s.cfg))
	require.NoError(t, os.Truncate(filepath.Join(dir, s.report.File), 12))
	assert.ErrorContains(t, CheckSource(t.Context(), s.cfg), "ends too early")
}

func TestAFileWithoutItsManifestIsReported(t *testing.T) {
	t.Chdir(t.TempDir())
	s := newServer(t, ".", config.S3{})
	s.cfg.Backup.RestoreFrom = "all.rdb"
	assert.ErrorContains(t, CheckSource(t.Context(), s.cfg), "a relative path is resolved against dir")
	require.NoError(t, os.WriteFile("all.rdb", []byte(dumpOf("a")), 0o600))
	var log strings.Builder
	_, err := Fetch(t.Context(), s.cfg, io.Discard, slog.New(slog.NewTextHandler(&log, nil)))
	require.NoError(t, cmp.Or(err, CheckSource(t.Context(), s.cfg)))
	for _, said := range []string{log.String(), strings.Join(s.cfg.Warnings, "\n")} {
		assert.Contains(t, said, "no users or settings, because all.json")
	}
}

func TestAFileIsRestoredBesideJSONThatTheServerMayNotRead(t *testing.T) {
	mock := storetest.StartMock(t)
	s := newServer(t, inBucket, mock.Settings)
	to, err := store.Open(inBucket, mock.Settings, checkTimeouts)
	require.NoError(t, err)
	for _, name := range []string{"all.rdb", "all.json"} {
		require.NoError(t, to.Put(t.Context(), name, 0, func(w io.Writer) error {
			_, err := io.WriteString(w, dumpOf("a"))
			return err
		}))
	}
	s.cfg.Backup.RestoreFrom = inBucket + "/all.rdb"
	check := func(status int, code string) error {
		mock.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
			if strings.HasSuffix(r.URL.Path, backup.ManifestSuffix) {
				storetest.Refuse(w, status, code)
				return
			}
			serve(w, r)
		})
		return CheckSource(t.Context(), s.cfg)
	}
	assert.NoError(t, check(http.StatusForbidden, "AccessDenied"))
	assert.Contains(t, strings.Join(s.cfg.Warnings, "\n"), "no users or settings")
	assert.Error(t, check(http.StatusBadRequest, "ExpiredToken"))

	require.NoError(t, to.Put(t.Context(), "all.rdb", 0, func(w io.Writer) error {
		_, err := io.WriteString(w, strings.Replace(dumpOf("a"), "\xfe", "\xfa\x0cduva-version\x011\xfe", 1))
		return err
	}))
	assert.ErrorContains(t, check(http.StatusForbidden, "AccessDenied"), "read access to all.json",
		"the users of a recovered file must not be lost")
}

func TestWrongSettingsAreNamed(t *testing.T) {
	right := storetest.StartMock(t).Settings
	for says, s := range map[string]*server{
		"create the bucket":         newServer(t, "s3://other", right),
		"correct the access key id": newServer(t, inBucket, storetest.Settings(t, right.Endpoint, "other", "key")),
		"create or mount it":        newServer(t, filepath.Join(t.TempDir(), "missing"), right),
	} {
		assert.ErrorContains(t, CheckTarget(t.Context(), s.cfg), says)
		assert.ErrorContains(t, CheckSource(t.Context(), s.cfg), says)
		assert.Contains(t, s.fetch(), says)
		s.after(0, "a")
		assert.Contains(t, s.report.Fault, says)
	}
}

func TestTheLastBackupOfYesterdayStays(t *testing.T) {
	s := newServer(t, t.TempDir(), config.S3{})
	s.cfg.Backup.KeepDays = 1
	s.after(0, "a")
	yesterday := s.report.File
	s.after(24, "b")
	assert.Contains(t, s.files(), yesterday)
	s.after(24, "c")
	assert.NotContains(t, s.files(), yesterday)
}

func TestServersInOneDirectoryHaveTheirOwnBackups(t *testing.T) {
	location, dir := t.TempDir(), t.TempDir()
	for i, file := range []string{"a.rdb", "b.rdb"} {
		s := newServer(t, location, config.S3{})
		s.state.Cluster, s.cfg.Dir, s.cfg.DBFilename = "", dir, file
		s.after(0, "a")
		assert.Len(t, s.files(), 2*(i+1))
	}
}

func TestTheBackupBeforeALossSurvivesAFailedReadOfItsManifest(t *testing.T) {
	mock := storetest.StartMock(t)
	s := newServer(t, inBucket, mock.Settings)
	s.after(0, "abcd")
	full := s.report.File
	s.restart()
	mock.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, backup.ManifestSuffix) {
			storetest.Refuse(w, http.StatusServiceUnavailable, "SlowDown")
			return
		}
		serve(w, r)
	})
	s.after(1, "")
	assert.Contains(t, s.report.Fault, "SlowDown")
	mock.SetFault(nil)
	s.after(0, "")
	assert.Equal(t, full, s.report.BeforeLoss)
	assert.Contains(t, s.files(), full)
}
