package importio

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/importer"
	"duva/config"
	"duva/resp"
)

// typeSettings maps each Redis module to the settings that change the effect of its replicated commands.
var typeSettings = map[string][]string{
	"bf": {"cf-initial-size", "cf-bucket-size", "cf-max-iterations", "cf-expansion-factor", "cf-max-expansions"},
	"timeseries": {"ts-retention-policy", "ts-duplicate-policy", "ts-ignore-max-time-diff", "ts-ignore-max-val-diff",
		"ts-compaction-policy"},
}

func hasModule(info, name string) bool { return strings.Contains(info, "module:name="+name+",") }

// checkTypeSettings returns an error if the source's commands would create other time series or cuckoo filters here.
// A Duva source sends explicit options instead. Settings that the source doesn't reveal are assumed to be equal.
func (m *importing) checkTypeSettings(c *sourceConn, info string) error {
	if importer.Facts(info)["duva_version"] != "" || !m.target.HasNewTypes() {
		return nil
	}
	var different []string
	for module, names := range typeSettings {
		for i := 0; i < len(names) && hasModule(info, module); i++ {
			value, err := c.setting(names[i])
			if err == nil && !hasValue(m.srv.Node.Config(), names[i], value) {
				different = append(different, fmt.Sprintf("%s %q", names[i], value))
			}
		}
	}
	if len(different) == 0 {
		return nil
	}
	slices.Sort(different)
	return fmt.Errorf("the source has other defaults for new time series or cuckoo filters, so its writes would have "+
		"another effect here: send CONFIG SET %s to this server, and import again", strings.Join(different, " "))
}

// hasValue reports whether a shared setting has the given value, however that is spelled.
func hasValue(cfg *config.Config, name, value string) bool {
	changed, err := cfg.Set(name, value)
	return err == nil && changed.Shared(name)[name] == cfg.Shared(name)[name]
}

// vectorWrites reads the source's count of VADD calls. It is zero unless the source is a Redis with vector sets.
func (m *importing) vectorWrites(c *sourceConn) (importer.VectorWrites, error) {
	if !m.tracksVectors {
		return importer.VectorWrites{}, nil
	}
	info, err := c.Ask("INFO", "server", "stats", "commandstats")
	return importer.ParseVectorWrites(string(info.Text)), err
}

// trackVectorSets prepares FINISH to copy the vector sets again, if the source may omit their updates.
func (m *importing) trackVectorSets(c *sourceConn, info string) error {
	m.tracksVectors = hasModule(info, "vectorset") && importer.Facts(info)["duva_version"] == ""
	before, err := m.vectorWrites(c)
	if m.tracksVectors {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.plan.TrackVectorSets(before)
	}
	return err
}

// noteVectorSet implements importer.Dump.VectorSet.
func (m *importing) noteVectorSet(key importer.Key, bytes int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.plan.AddVectorSet(key, bytes)
}

// withVectorAdvice appends advice to an error of FINISH if the source has vector sets that FINISH may have to copy.
func (m *importing) withVectorAdvice(err error, advice string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.plan.HasVectorSets() {
		return err
	}
	return fmt.Errorf("%w. Redis does not replicate a VADD that updates an element, so %s", err, advice)
}

// copyLinked completes the copies of some time series. It copies each series that has or is part of a compaction rule
// again, together with the series that it is linked to, and recreates the rules.
func (m *importing) copyLinked(c *sourceConn, series []importer.Key, force bool) error {
	links, err := c.links(series)
	if err != nil {
		return err
	}
	sources := map[importer.Key]bool{}
	for i, l := range links {
		if key := series[i]; l.Source != "" || len(l.Rules) > 0 {
			sources[importer.Key{DB: key.DB, Name: cmp.Or(l.Source, key.Name)}] = true
		}
	}
	series = slices.Collect(maps.Keys(sources))
	if links, err = c.links(series); err != nil {
		return err
	}
	for i, key := range series {
		group := []importer.Key{key}
		for _, rule := range links[i].Rules {
			group = append(group, importer.Key{DB: key.DB, Name: rule.Destination})
		}
		m.mu.Lock()
		for _, member := range group {
			m.plan.CopiedEarly(member)
		}
		m.mu.Unlock()
		if _, err := m.copyValues(c, readDump, group, force); err != nil {
			return err
		}
		for _, args := range links[i].Commands([]byte(key.Name), m.target) {
			if err := m.put(key.DB, args); err != nil {
				return err
			}
		}
	}
	return nil
}

// links returns the compaction rules of each key. A key has none if it is no longer a time series.
func (c *sourceConn) links(keys []importer.Key) (all []importer.Links, _ error) {
	if len(keys) == 0 {
		return nil, nil
	}
	c.Out = c.Out[:0]
	for _, key := range keys {
		c.Out = resp.AppendCommandString(c.Out, "SELECT", strconv.Itoa(key.DB))
		c.Out = resp.AppendCommandString(c.Out, "TS.INFO", key.Name)
	}
	if err := c.Send(c.Out, time.Now().Add(sourceTimeout)); err != nil {
		return nil, err
	}
	for _, key := range keys {
		if _, err := c.Reply(); err != nil {
			return nil, err
		}
		info, err := c.Reply()
		if err != nil {
			return nil, err
		}
		if code, _, _ := strings.Cut(info.Err(), " "); code != "" && code != "ERR" && code != "WRONGTYPE" {
			return nil, fmt.Errorf("key %.100q: TS.INFO, which shows its compaction rules: %s", key.Name, info.Err())
		}
		all = append(all, importer.ParseLinks(info))
	}
	c.Tidy()
	return all, nil
}
