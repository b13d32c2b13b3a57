//go:build clients && interop

package interop

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// projects are programs that call the functions of libraries in random order, so that the scripts of the libraries run with the keys and
// arguments that they have in practice. A mirror compares each reply, and the keys, with those of redis-server:
//
//	go test ./cluster/tests/interop -tags clients,interop -run ScriptsOfProjects
var projects = []struct {
	realClient
	scripts int // number of different scripts that run at least
}{
	{realClient{"scripts of Bull", "bullscripts.js", []string{"npm install --silent --no-save bull@4.16.5"}, []string{"node", "bullscripts.js"}, 0, false}, 20},
	{realClient{"scripts of BullMQ", "bullmqscripts.js", []string{"npm install --silent --no-save bullmq@6.9.14 ioredis@6.2.0"}, []string{"node", "bullmqscripts.js"}, 0, false}, 40},
	{realClient{"scripts of npm", "npmscripts.js", []string{"npm install --silent --no-save ioredis@6.2.0 bee-queue@2.0.0 redlock@4.2.0 rate-limiter-flexible@11.10.0"}, []string{"node", "npmscripts.js"}, 0, false}, 8},
	{realClient{"scripts of PyPI and Spring", "pythonscripts.py", []string{"python3 -m venv venv", "venv/bin/pip install --quiet redis==8.2.1 dramatiq==2.2.1",
		copyJar + "org.springframework.cloud:spring-cloud-gateway-server-webflux:5.1.0:jar", copyJar + "org.springframework.integration:spring-integration-redis:7.2.0:jar:sources"},
		[]string{"venv/bin/python", "pythonscripts.py"}, 0, false}, 9},
	{goClient("scripts of Go", "goscripts.go.txt", "github.com/redis/go-redis/v9@v9.24.1 github.com/go-redis/redis_rate/v10@v10.0.1 github.com/go-redsync/redsync/v4@v4.18.2 github.com/hibiken/asynq@v0.26.0", 0, false), 35},
	{realClient{"scripts of Laravel", "laravelscripts.php", nil, []string{"php", "laravelscripts.php"}, 0, false}, 10},
	{realClient{"scripts of Sidekiq", "sidekiqscripts.rb", nil, []string{"ruby", "sidekiqscripts.rb"}, 0, false}, 1},
	{realClient{"scripts of Redisson", "Redisson.java redisson.xml", []string{maven + "copy-dependencies -f redisson.xml -DoutputDirectory=lib"}, []string{"java", "-cp", "lib/*", "Redisson.java"}, 0, false}, 180},
}

const (
	maven   = "mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:"
	copyJar = maven + "copy -DoutputDirectory=. -Dartifact="
)

func TestScriptsOfProjectsReplyAsInRedis(t *testing.T) { // scripts:L2
	wanted := strings.Split(*clientsWanted, ",")
	for _, p := range projects {
		if *clientsWanted != "" && !slices.Contains(wanted, p.name) {
			continue
		}
		t.Run(p.name, func(t *testing.T) {
			m := startMirror(t)
			said := p.realClient.start(t, m.listener.Addr().String())
			m.mu.Lock()
			defer m.mu.Unlock()
			m.compareKeys()
			require.Contains(t, said, "\ndone\n")
			t.Logf("%s: %d commands, %d different scripts:\n%s", p.name, m.commands, len(m.ran), said)
			assert.GreaterOrEqual(t, len(m.ran), p.scripts)
		})
	}
}
