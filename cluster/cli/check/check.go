package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"duva/cluster/backup/restore"
	"duva/cluster/backup/schedule"
	"duva/cluster/netio"
	"duva/cluster/netio/outbound"
	"duva/cluster/node/ledger"
	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/config"
)

// Run returns everything that would prevent a server with these settings from working: files, names of hosts, and the
// memory in bytes that the container or machine has. It adds warnings to cfg. The server may run meanwhile.
func Run(cfg *config.Config, memory int64) (faults []error) {
	add := func(setting string, err error) {
		if err != nil {
			faults = append(faults, fmt.Errorf("%s: %w", setting, err))
		}
	}
	if !cfg.InMemory() {
		if err := Writable("."); err != nil {
			add("dir", fmt.Errorf("cannot create files in %s; fix its permissions, or choose another directory: %w",
				cfg.Dir, err))
		}
	}
	if cfg.LogFile != "" {
		add("logfile", checkLogFile(cfg.LogFile))
	}
	if cfg.UnixSocket != "" {
		add("unixsocket", netio.CheckSocket(cfg))
	}
	if (cfg.TLSPort != 0 || cfg.HTTPTLS) && cfg.TLSCertFile != "" && cfg.TLSKeyFile != "" {
		add("tls-cert-file", netio.CheckKeys(cfg, time.Now()))
	}
	add("tls-ca-cert-file", checkAuthorities(cfg))
	if cfg.TLSCluster && cfg.TLSCertFile != "" && cfg.TLSKeyFile != "" && outbound.TLSFilesOf(cfg).HasRoots() {
		faults = append(faults, netio.CheckPeerKeys(cfg))
	}
	_, err := netio.ReadSecret(cfg.ClusterSecretFile)
	faults = append(faults, err)
	faults = append(faults, checkOrigins(cfg))
	faults = append(faults, netio.CheckPorts(cfg)...)
	add("maxmemory", checkMemory(cfg, memory))
	add("backup-to", schedule.CheckTarget(context.Background(), cfg))
	add("restore-from", checkRestore(cfg))
	checkJoin(cfg)
	return slices.DeleteFunc(faults, func(err error) bool { return err == nil })
}

// checkRestore checks restore-from. Only the node that creates a cluster needs a backup, so a missing one is a warning
// if another node is running.
func checkRestore(cfg *config.Config) error {
	err := restore.Check(context.Background(), cfg)
	runs := func(target string) bool {
		client, _, _ := strings.Cut(target, "@")
		conn, err := net.DialTimeout("tcp", client, outbound.ConnectTime)
		return err == nil && conn.Close() == nil
	}
	if errors.Is(err, schedule.ErrNoBackup) && slices.ContainsFunc(cfg.Join, runs) {
		cfg.Warnings = append(cfg.Warnings, fmt.Sprintf("restore-from: this node can join an existing cluster, but "+
			"cannot create one: %v", err))
		return nil
	}
	return err
}

// Writable returns an error if the server cannot create files in a directory.
func Writable(dir string) error {
	f, err := os.CreateTemp(dir, ".duva-check-")
	if err != nil {
		return err
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}

// checkLogFile returns an error if the server cannot append to its log of messages.
func checkLogFile(name string) error {
	info, err := os.Stat(name)
	if err != nil {
		if err := Writable(filepath.Dir(name)); err != nil {
			return fmt.Errorf("cannot create %s; make sure that its directory exists and is writable: %w", name, err)
		}
		return nil
	}
	if info.Mode()&fs.ModeNamedPipe != 0 { // its reader would notice the attempt
		return nil
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	return f.Close()
}

// checkOrigins opens the origins, and loads one key from each. Their faults are only warnings, because a server also
// starts while an origin is down. The exceptions are a missing expires option and an ambiguous table name, which only
// the configuration can fix.
func checkOrigins(cfg *config.Config) error {
	origins, err := netio.OpenOrigins(cfg.Origins)
	unfollowed := driver.Examine(origins)
	tried := make([]chan error, len(origins))
	for i, o := range origins {
		tried[i] = tryOrigin(o, cfg.Origins[i].Pattern, "0")
	}
	for i, o := range origins {
		name := "origin " + cfg.Origins[i].Pattern
		if unfollowed[i] != nil {
			cfg.Warnings = append(cfg.Warnings, fmt.Sprintf("%s cannot be followed: %v", name, unfollowed[i]))
		}
		failure := <-tried[i]
		if lacksExpires(cfg, &cfg.Origins[i], o, failure) {
			err = errors.Join(err, fmt.Errorf("%s: %s", name, origin.AmbiguousExpiry))
		} else if failure != nil && strings.Contains(failure.Error(), origin.HiddenTable) {
			err = errors.Join(err, fmt.Errorf("%s %w", name, failure))
		} else if failure != nil {
			cfg.Warnings = append(cfg.Warnings, name+" "+failure.Error())
		}
		derived, warning := origin.Dependencies(o)
		if derived != "" {
			cfg.Notes = append(cfg.Notes, name+": "+derived)
		}
		if warning != "" {
			cfg.Warnings = append(cfg.Warnings, name+": "+warning)
		}
		o.Close()
	}
	return err
}

// lacksExpires reports whether an origin rejects its loads with origin.AmbiguousExpiry. failure is the result of
// tryOrigin. If the database gave no answer, it adds a note to cfg instead.
func lacksExpires(cfg *config.Config, line *config.Origin, o origin.Origin, failure error) bool {
	if !line.Counts() || line.Expires != "" || line.Rows > 0 {
		return false
	}
	if failure == nil && line.Get != "" { // MySQL returns no columns if a function rejects the key
		failure = <-tryOrigin(o, line.Pattern, "00000000-0000-0000-0000-000000000000")
	}
	if origin.IsOutage(failure) {
		cfg.NoteChange("origin %s could not be checked for a time column named expires_at; if it has one, add "+
			"`expires expires_at` or `expires no`, or all of its loads and writes fail", line.Pattern)
	}
	refused, _ := errors.AsType[origin.Refused](failure)
	return refused.Reason == origin.AmbiguousExpiry
}

// tryOrigin begins to load the key that has star for each star of the pattern. The key need not exist. The channel gets
// the failure or nil, within the timeout of the origin.
func tryOrigin(o origin.Origin, pattern, star string) chan error {
	stars := slices.Repeat([][]byte{[]byte(star)}, strings.Count(pattern, "*"))
	key, result := origin.NewPattern(pattern).Key(stars), make(chan error, 1)
	o.Load(origin.Key{Name: key, Stars: stars}, func(_ origin.Found, err error) {
		if err != nil {
			result <- fmt.Errorf("cannot load the key %s: %w", key, err)
		}
		close(result)
	})
	return result
}

// checkMemory compares the rule for RAM with the memory in bytes that the process may use. It only warns as long as a
// steady load fits, because many servers run well with that.
func checkMemory(cfg *config.Config, memory int64) error {
	plan := ledger.NewPlan(ledger.Machine{RAM: memory, Cores: cmp.Or(cfg.Threads, runtime.GOMAXPROCS(0))}, cfg)
	need := plan.NeededRAM
	shortage := fmt.Sprintf("the server needs up to %d MB, but the container or machine has only %d MB", need>>20,
		memory>>20)
	switch {
	case memory == 0 || cfg.MaxMemory < 0:
	case cfg.MaxMemory == 0:
		cfg.Warnings = append(cfg.Warnings, fmt.Sprintf("maxmemory is not set, so the operating system may kill the "+
			"server once it needs more than %d MB; set a limit, such as --maxmemory 50%%", memory>>20))
	case plan.LeastRAM() > memory:
		return errors.New(shortage + "; lower maxmemory, or add memory")
	case need > memory:
		cfg.Warnings = append(cfg.Warnings,
			"maxmemory: "+shortage+"; lower maxmemory, or the operating system may kill the server")
	}
	return nil
}

// checkJoin warns of names in join that cannot be resolved. In a new cluster they may appear later.
func checkJoin(cfg *config.Config) {
	ctx, cancel := context.WithTimeout(context.Background(), outbound.ConnectTime)
	defer cancel()
	for _, target := range cfg.Join {
		host, _, _ := net.SplitHostPort(config.PeerAddress(target))
		if _, err := net.DefaultResolver.LookupHost(ctx, host); err != nil {
			cfg.Warnings = append(cfg.Warnings,
				fmt.Sprintf("join: cannot resolve %s; check the name, unless that node "+
					"does not exist yet: %v", host, err))
		}
	}
}
