//go:build processes && browser

package processes

import "testing"

func TestBrowserShowsHowFreshTheOriginsAre(t *testing.T) {
	db, setting := startBonuses(t)
	s, page := startWithPage(t, setting...)
	s.followCounters(db)
	s.plantWrongValue(db)
	b := startBrowser(t)
	b.open("http://"+page+"/", 1280, "light")
	b.await(textIs("figures", "Origin lag") + " && " + textIs("figures", "1 stale of") + " && " + whole)
	b.await(textIs("attention", "differed from its origin"))
	b.picture("origin")
}
