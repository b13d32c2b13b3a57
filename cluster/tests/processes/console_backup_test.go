//go:build processes && browser

package processes

import "testing"

func TestBrowserShowsTheLastBackup(t *testing.T) {
	s, page := startWithPage(t, "--backup-to", t.TempDir(), "--backup-every", "1")
	s.order(s.addresses[0], "MSET", "a", "1", "b", "2")
	s.awaitBackup(0, 2)
	s.order(s.addresses[0], "FLUSHALL")
	s.awaitBackup(0, 0)
	b := startBrowser(t)
	b.open("http://"+page+"/", 1280, "light")
	b.await("!document.getElementById('backup').hidden && " + textIs("backup", "ago: 0 keys"))
	b.await(textIs("backup", "before a loss of keys") + " && " + whole)
	b.picture("backup")
}
