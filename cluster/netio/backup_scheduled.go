package netio

import (
	"context"
	"io"
	"log/slog"
	"time"

	"duva/cluster/backup"
	"duva/cluster/backup/restore"
	"duva/cluster/backup/schedule"
	"duva/cluster/backup/store"
	"duva/cluster/findings"
	"duva/config"
)

// startBackups starts the scheduled backups configured by backup-to. The caller must hold s.mu.
func (s *Server) startBackups() {
	cfg := s.node.Config()
	if cfg.Backup.To == "" || s.stopping.Load() {
		return
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		schedule.New(cfg, backupSource{s}, s.log).Run(s.running)
	}()
	s.wg.Go(func() {
		<-s.running.Done()
		select {
		case <-ended:
		case <-time.After(store.CleanupTime): // don't wait forever for a hung network file system
		}
	})
}

// backupSource implements schedule.Source. The leader of slot 0 takes the backups.
type backupSource struct{ *Server }

func (b backupSource) State() (s schedule.State) {
	s.Ready = b.node.Obstacle() == ""
	_, s.Leads = b.node.Leader(0)
	s.Cluster, s.Bytes = b.node.BackupScope()
	return s
}

func (b backupSource) Dump(ctx context.Context, w io.Writer) error {
	_, err := backend(b).Backup(ctx, w)
	return err
}

func (b backupSource) Setup() backup.Setup {
	if b.restorer == nil {
		return backup.Setup{}
	}
	return b.restorer.Setup()
}

func (b backupSource) Report(state findings.Backups) { b.node.ReportBackups(state) }

// FetchBackup downloads the backup configured by restore-from, if any, into the directory of a server without a
// write-ahead log. It does nothing if the directory already has other data.
func FetchBackup(ctx context.Context, cfg *config.Config, log *slog.Logger) error {
	return restore.Fetch(ctx, cfg, false, log)
}
