package importio

import "duva/cache"

// adoptBloomDefaults fetches the source's defaults for new Bloom filters when the first BF command appears in the
// stream. If the source has no such settings, or does not reveal them, this server's defaults apply.
func (m *importing) adoptBloomDefaults(name []byte) {
	if m.knowsBloom || len(name) < 3 || !cache.Is(name[:3], "bf.") {
		return
	}
	m.knowsBloom = true
	options, err := m.bloomDefaults()
	if err != nil {
		m.srv.Log.Warn("import is using this server's defaults for new Bloom filters", "error", err)
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.plan.SetBloomDefaults(options)
}

func (m *importing) bloomDefaults() (options [][]byte, err error) {
	c, err := m.dial()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for _, s := range []struct{ setting, option string }{
		{"bf-error-rate", "ERROR"}, {"bf-initial-size", "CAPACITY"}, {"bf-expansion-factor", "EXPANSION"},
	} {
		value, err := c.setting(s.setting)
		if err != nil {
			return nil, err
		}
		options = append(options, []byte(s.option), []byte(value))
	}
	return options, nil
}
