package node_test

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/cluster/acl"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/persist/vfs"
)

// storedServer is a node that starts from the files on its disk.
type storedServer struct {
	t    *testing.T
	disk *vfs.Sim
}

// load reads the files as the program does when it starts.
func (s *storedServer) load() (*config.Config, *acl.Users) {
	read := func(name string) ([]byte, error) { return vfs.ReadFile(s.disk, name, 1<<30) }
	text, _ := read("duva.conf")
	cfg, err := config.Load([]string{"duva.conf"}, nil, read)
	require.NoError(s.t, err, "%.2000s", text)
	users, err := node.LoadUsers(cfg, s.find)
	require.NoError(s.t, err, "%.2000s", text)
	return cfg, users
}

func (s *storedServer) find(path string) (vfs.Disk, string, error) {
	return s.disk, strings.TrimPrefix(path, "/etc/"), nil
}

// runStored runs a test with a node that has the given configuration file, and an empty ACL file.
func runStored(t *testing.T, file string, seeds int, test func(*testing.T, *nodetest.World, *storedServer)) {
	s := &storedServer{t: t}
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		s.disk = vfs.NewSim(imageOf("duva.conf", file, "users.acl", ""), vfs.Faults{}, vfs.Mildest)
		loaded, users := s.load()
		*cfg, ports.Users, ports.Files = *loaded, users, s.find
		return node.New(sys, cfg, ports)
	}
	nodetest.Run(t, nodetest.Options{Node: start, Seeds: seeds}, func(t *testing.T, w *nodetest.World) {
		s.t = t
		test(t, w, s)
	})
}

// awkwardText returns a short text with bytes that mean something in a file.
func awkwardText(r *rand.Rand) (text string) {
	pieces := []string{"a", "B", "*", "#", `"`, "'", `\`, "(", ")", "|", "~", "=", "\x01", "\x7f", "\xa0", "\xff", "é",
		"\u00a0", "\u0085", "\u2028", "\ufeff", "\v", "\n", " ", "\x00", "user", "requirepass", "://"}
	for range r.IntN(4) {
		text += pieces[r.IntN(len(pieces))]
	}
	return text
}

func randomRule(r *rand.Rand) string {
	pick := func(text string) string { return words(text)[r.IntN(len(words(text)))] }
	switch r.IntN(5) {
	case 0:
		return "(" + randomRule(r) + " " + randomRule(r) + ")"
	case 1, 2:
		return pick("~ %R~ %W~ & > +select| +get|") + awkwardText(r)
	}
	return pick("on off nopass resetpass reset allkeys resetkeys allchannels resetchannels clearselectors +@all " +
		"-@all +@read -@dangerous +get -select +config|get -config|set db=1,2 alldbs resetdbs")
}

var storedFiles = map[string]string{
	"user lines": "dir /data\nrequirepass first\n",
	"aclfile":    "dir /data\nrequirepass first\naclfile /etc/users.acl\n",
}

func TestTheUsersSurviveARewriteAndARestart(t *testing.T) {
	for name, file := range storedFiles {
		t.Run(name, func(t *testing.T) {
			runStored(t, file, 0, func(t *testing.T, w *nodetest.World, s *storedServer) {
				w.Pipeline(words("AUTH first"), words("ACL SETUSER admin on nopass ~* &* +@all")).Wait()
				for range 25 {
					commands := [][]string{words("AUTH admin x")}
					for range 12 {
						name := []string{awkwardText(w.Rand), "ann", "default"}[w.Rand.IntN(3)]
						commands = append(commands, []string{"ACL", "SETUSER", name, randomRule(w.Rand), randomRule(w.Rand)})
					}
					commands = append(commands, [][]string{
						words("PING"), {"CONFIG", "SET", "requirepass", awkwardText(w.Rand)},
						words("CONFIG SET acl-pubsub-default allchannels"),
					}[w.Rand.IntN(3)], words("ACL SAVE"), words("CONFIG REWRITE"))
					require.Equal(t, "+OK", w.Pipeline(commands...).Wait()[len(commands)-1])
					_, users := s.load()
					require.Equal(t, w.Node.Users().File(), users.File())
				}
			})
		})
	}
}

func TestTheLongestUsersAreEitherStoredOrRefused(t *testing.T) {
	simtest.Slow(t)
	pattern := "~" + strings.Repeat("x", acl.MaxRuleBytes-len("off ~ &* -@all"))
	for name, file := range storedFiles {
		t.Run(name, func(t *testing.T) {
			runStored(t, file, 1, func(t *testing.T, w *nodetest.World, s *storedServer) {
				save := map[string]string{"user lines": "CONFIG REWRITE", "aclfile": "ACL SAVE"}[name]
				for _, count := range []int{1, 260} {
					require.NoError(t, w.Node.UpdateUsers(func(users *acl.Users) (_ *acl.Users, err error) {
						for i := 0; i < count && err == nil; i++ {
							users, err = users.Set("u"+strconv.Itoa(i), "reset", "&*")
							if err == nil {
								users, err = users.Set("u"+strconv.Itoa(i), pattern)
							}
						}
						return users, err
					}))
					reply := w.Pipeline(words("AUTH first"), words(save)).Wait()[1]
					assert.Equal(t, count == 1, reply == "+OK", reply)
					_, users := s.load()
					assert.Len(t, users.All(), 2)
				}
			})
		})
	}
}
