package assess

import (
	"time"

	"duva/cluster/cli/assess/estimate"
)

const (
	// pipelineBytes is roughly the total size of the values that one pipeline fetches, unless a single value is larger.
	pipelineBytes = 64 << 10
	// exactSamples is the SAMPLES argument of MEMORY USAGE for a sampled key. It is high enough to give a nearly exact
	// size for any container that is small enough to be read whole.
	exactSamples = "32768"
	// minKeys is the number of keys that are read even after the time limit. Fewer could not train a dictionary.
	minKeys = 5000
)

// fetchSample reads the sampled values, as far as time and memory allow. It counts the bytes as they arrive, because
// values may be larger than their surveyed sizes, for example on a server that compresses them.
func (s *server) fetchSample() error {
	keys := s.survey.Sample()
	done, bytes := 0, 0
	for more := len(keys) > 0; more; {
		batch := nextBatch(keys[done:])
		byDatabase := map[*estimate.Database][]*estimate.Key{}
		for _, k := range batch {
			byDatabase[k.DB] = append(byDatabase[k.DB], k)
		}
		for db, keys := range byDatabase {
			if err := s.databases[db].fetch(keys); err != nil {
				return err
			}
		}
		for _, k := range batch {
			if k.Value != nil {
				bytes += k.Value.Bytes()
			}
		}
		done += len(batch)
		s.progress.show("Reading the sample", int64(done), int64(len(keys)))
		hasTime := done < minKeys || time.Since(s.began) < s.times.fetch
		more = done < len(keys) && bytes < estimate.SampleBytes && hasTime
	}
	s.survey.Shorten(done)
	return nil
}

// nextBatch returns as many leading keys as fit in one pipeline.
func nextBatch(keys []*estimate.Key) []*estimate.Key {
	n := 0
	for bytes := int64(0); n < min(len(keys), pipelineKeys) && bytes < pipelineBytes; n++ {
		bytes += keys[n].Size
	}
	return keys[:n]
}

// fetch reads the values of keys. It first queries their sizes again, because a key may have grown, or may have a huge
// element that the survey missed.
func (db *database) fetch(keys []*estimate.Key) error {
	c := db.conn
	if err := c.use(db.Number); err != nil {
		return err
	}
	for _, k := range keys {
		c.queue("MEMORY", "USAGE", k.Name, "SAMPLES", exactSamples)
	}
	sizes, err := c.flush()
	if err != nil {
		return err
	}
	var small []*estimate.Key
	for i, k := range keys {
		k.Memory = sizes[i].Int
		if k.Memory > estimate.WholeBytes {
			if k.Value, err = c.readHuge(k); err != nil {
				return err
			}
		} else if k.Memory > 0 {
			small = append(small, k)
		}
	}
	return c.dump(small)
}

// dump reads whole values.
func (c *conn) dump(keys []*estimate.Key) error {
	for _, k := range keys {
		c.queue("DUMP", k.Name)
	}
	payloads, err := c.flush()
	if err != nil && err != errTooLong {
		return err
	}
	for i, k := range keys {
		switch {
		case err == errTooLong || payloads[i].Err() != "":
			k.Value = estimate.Unread(k)
		case !payloads[i].Null:
			k.Value = estimate.FromPayload(k, payloads[i].Text)
		}
	}
	return nil
}
