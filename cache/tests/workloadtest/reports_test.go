package workloadtest

import "strconv"

// reportSteps is the number of large values that a full day stores in its end.
const reportSteps = 8

// storeReports makes room in a full cache, and fills it again with large values and sessions. It counts the keys after
// each write, so a second eviction for that write cannot hide behind later ones. The cache holds capacity bytes.
func (c *client) storeReports(capacity int) {
	del := command{"DEL"}
	for i, every := 0, pick(c.rand, 2, 3, 5); i < c.sessions; i += every {
		del = append(del, sessionKey(i))
	}
	c.do(del)
	c.site.pause(4 * pollPeriod)
	var reports []int // their bytes; 0: evicted
	held, eventAt := c.countSessions()*c.session, c.rand.IntN(3)
	for step := range reportSteps {
		if c.lateEvent && step == eventAt {
			c.beginEvent()
			c.site.pause(pick(c.rand, 0, pollPeriod))
		}
		w := write{before: held, bytes: c.maxMemory / pick(c.rand, 8, 12, 16), capacity: capacity}
		reports = append(reports, w.bytes)
		set := command{"SET", reportKey(step), c.noise(w.bytes), "EX", lifetime}
		c.retry(func() {
			w.tries++
			c.do(set)
		})
		c.site.pause(pick(c.rand, 0, 0, 3*pollPeriod))
		w.after = c.countSessions() * c.session
		for i, bytes := range reports {
			if bytes > 0 && c.count([]string{reportKey(i)}) == 0 {
				reports[i], w.largeVictims = 0, w.largeVictims+bytes
			}
			w.after += reports[i]
		}
		c.judgeWrite(w)
		c.logIn(1)
		held = w.after
	}
}

func reportKey(number int) string { return "report:" + strconv.Itoa(number) }
