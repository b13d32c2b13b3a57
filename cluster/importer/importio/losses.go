package importio

import (
	"fmt"
	"log/slog"

	"duva/cluster/importer"
	"duva/config"
	"duva/persist/rdb"
)

// maxListed is the number of losses (values that cannot be loaded completely) that a directory check lists
// individually. The rest are only counted.
const maxListed = 1000

// lossList collects the losses that a directory check finds.
type lossList struct {
	listed []string
	others int
}

func (l *lossList) add(loss *rdb.Loss) {
	if len(l.listed) < maxListed {
		l.listed = append(l.listed, loss.String())
	} else {
		l.others++
	}
}

func (l *lossList) warnings() []string {
	if l.others == 0 {
		return l.listed
	}
	return append(l.listed, fmt.Sprintf("%d more keys are left out or lose TTLs; the start names each", l.others))
}

func lossesFor(cfg *config.Config, report func(*rdb.Loss)) *importer.Losses {
	return &importer.Losses{Skip: cfg.SkipUnknownTypes, Report: report}
}

func logLosses(log *slog.Logger) func(*rdb.Loss) {
	return func(loss *rdb.Loss) { log.Warn("skipped a value that cannot be copied", "loss", loss.String()) }
}

// noteLoss records a value that the import cannot copy, or returns an error that ends the import.
func (m *importing) noteLoss(loss *rdb.Loss) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if loss.Partial && m.target.Live {
		m.plan.Leave("expiremember")
	}
	return m.plan.Losses.Add(loss)
}

// leaveOut skips a key whose current value on the source has an unknown type, and deletes any older local value.
func (m *importing) leaveOut(key importer.Key) error {
	if err := m.noteLoss(importer.UnknownValue(key)); err != nil {
		return err
	}
	m.copied(key)
	return m.put(key.DB, [][]byte{[]byte("DEL"), []byte(key.Name)})
}
