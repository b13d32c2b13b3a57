package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnUnknownNameInAFilePreventsStartup(t *testing.T) {
	for line, want := range map[string]string{
		"appendonyl yes":                 "(f:1): unknown setting appendonyl; did you mean appendonly?",
		"use-it no":                      "unknown setting use-it; correct its name, or remove the line",
		"activedefarg yes":               "did you mean activedefrag?",
		"search-defualt-dialect 2":       "did you mean search-default-dialect?",
		"ts-port 6380":                   "did you mean tls-port?",
		"other.option 1":                 "unknown setting other.option",
		"loadmodule a.so\nappend.only 1": "did you mean appendonly?",
		"s3cret word":                    "unknown setting;",
		"include g":                      "(g:1): unknown setting backup-too",
		"sentinel monitor m h 1 2\nsentinel auth-pass m s3cret": "sentinel-port",
	} {
		all := faults(t, []string{"f"}, nil, map[string]string{"f": line, "g": "backup-too /b"})
		assert.Len(t, all, 1, line)
		assert.Contains(t, all.Error(), want, line)
		assert.NotContains(t, all.Error(), "s3cret", line)
	}
}

func TestSettingsOfModulesAreSkipped(t *testing.T) {
	c := loadText(t, "search.timeout 5\nsearch-_numeric-compress no\nsearch-workers 4\nts-num-threads 8\n"+
		"other.option 1\nloadmodule rejson.so\nrequirepass 'a\u00a0b'")
	assert.Equal(t, []string{"ignoring settings that apply only to Redis: search.timeout search--numeric-compress " +
		"search-workers ts-num-threads other.option loadmodule"}, c.Warnings)
	assert.Equal(t, "a\u00a0b", c.RequirePass)
}

func TestAVariableThatIsCloseToASettingPreventsStartup(t *testing.T) {
	for entry, want := range map[string]string{
		"DUVA_APPENDONYL=yes":                 "DUVA_APPENDONLY?",
		"DUVA_MAX_MEMORY_POLICY=x":            "DUVA_MAXMEMORY_POLICY?",
		"DUVA_MINREPLICASTOWRITE=1":           "DUVA_MIN_REPLICAS_TO_WRITE?",
		"DUVA_SAEV=":                          "DUVA_SAVE?",
		"DUVA_DRI=/data":                      "DUVA_DIR?",
		"DUVA_DIRS=/data":                     "DUVA_DIR?",
		"DUVA_IMPORT_MOD=yes":                 "DUVA_IMPORT_MODE?",
		"DUVA_ORIGINS=a:* redis://:s3cret@db": "DUVA_ORIGIN?",
		"DUVA_BACKUPTO=s3://bucket":           "DUVA_BACKUP_TO?",
		"DUVA_JOIN=redis://:s3cret@a:1":       "not a URL",
		"DUVA_ACLFILE=file:///users.acl":      "not a URL",
		"DUVA_TLS=true":                       "DUVA_TLS_PORT?",
		"DUVA_ACL=users.acl":                  "DUVA_ACLFILE?",
	} {
		text := faults(t, nil, []string{entry}, nil).Error()
		assert.Contains(t, text, want, entry)
		assert.NotContains(t, text, "s3cret", entry)
	}
}

func TestVariablesOfOtherProgramsAreHarmless(t *testing.T) {
	env := strings.Fields("DUVA_HOME=/h DUVA_NAME=n DUVA_TAG=2 DUVA_VERSION=2 DUVA_UID=1 DUVA_DB=0 DUVA_ENV=prod " +
		"DUVA_IMAGE=i DUVA_TLS=false DUVA_URL=redis://h DUVA_HOST=redis://h")
	for service := range strings.FieldsSeq("DUVA DUVA_HTTP DUVA_TLS DUVA_CLUSTER DUVA_0 DUVA_USER DUVA_S REDIS") {
		for variable := range strings.FieldsSeq("SERVICE_HOST=10.0.0.1 SERVICE_PORT=6379 SERVICE_PORT_TLS=6380 " +
			"PORT=tcp://10.0.0.1:6379 PORT_6379_TCP=tcp://[fd00::1]:6379 PORT_6379_TCP_PROTO=tcp " +
			"PORT_16379_UDP_PORT=16379 PORT_6379_TCP_ADDR=10.0.0.1") {
			env = append(env, service+"_"+variable)
		}
	}
	c, err := Load(nil, env, nil)
	require.NoError(t, err)
	assert.Equal(t, load(t).Public(), c.Public())
	assert.Empty(t, c.unread)
}

func TestAProtectionInAVariableOfAnotherImageIsNotIgnored(t *testing.T) {
	const refused, warned, accepted = "refused", "warned", "accepted"
	const exposed, guarded = "--protected-mode no --bind *", "--requirepass p --bind *"
	const tls = " --port 0 --tls-port 1 --tls-cert-file c --tls-key-file k --tls-ca-cert-file a"
	for _, tt := range []struct{ entry, flags, want string }{
		{"REDIS_PASSWORD=s3cret", exposed, refused},
		{"REDIS_PASSWORD=s3cret", "--protected-mode no", refused},
		{"REDIS_PASSWORD=s3cret", "--protected-mode no --bind 127.0.0.1 -::1", warned},
		{"REDIS_PASSWORD=s3cret", "--protected-mode no --bind localhost --http-port 1 --http-bind *", refused},
		{"REDIS_PASSWORD=s3cret", exposed + " --port 0 --unixsocket s", warned},
		{"REDIS_PASSWORD=s3cret", exposed + tls, warned},
		{"REDIS_PASSWORD=s3cret", exposed + tls + " --tls-auth-clients optional", refused},
		{"REDIS_PASSWORD=s3cret", "--bind *", warned},
		{"REDIS_PASSWORD=s3cret", guarded, accepted},
		{"REDIS_PASSWORD=", exposed, accepted},
		{"DUVA_REQUIREPASS=", exposed, refused},
		{"VALKEY_PASSWORD_FILE=f", exposed, refused},
		{"DFLY_requirepass=s3cret", exposed, refused},
		{"REDIS_ARGS=--save 1 1 --requirepass=s3cret", exposed, refused},
		{`VALKEY_EXTRA_FLAGS=--requirepass "" --appendonly no --maxmemory 1gb`, exposed, accepted},
		{"REDIS_ARGS=--appendonly yes", "", refused},
		{"REDIS_AOF_ENABLED=yes", "", refused},
		{"REDIS_AOF_ENABLED=yes", "--appendonly no", accepted},
		{"REDIS_AOF_ENABLED=yes", "--replicated", accepted},
		{"REDIS_AOF_ENABLED=no", "", accepted},
		{"REDIS_TLS_ENABLED=yes", guarded, refused},
		{"REDIS_TLS_ENABLED=yes", guarded + tls, accepted},
		{"REDIS_TLS_ENABLED=yes", "", warned},
		{"REDIS_DISABLE_COMMANDS=FLUSHALL", guarded, refused},
		{"REDIS_ACLFILE=f", exposed, refused},
		{"REDIS_ACLFILE=f", guarded + " --user app on", accepted},
	} {
		c, err := Load(strings.Fields(tt.flags), []string{tt.entry}, nil)
		require.NoError(t, err, tt)
		warnings, err := c.CheckVariables(c.RequirePass == "", false)
		got, text := accepted, strings.Join(warnings, "\n")
		if err != nil {
			got, text = refused, err.Error()
		} else if text != "" {
			got = warned
		}
		assert.Equal(t, tt.want, got, tt)
		assert.NotContains(t, text, "s3cret", tt)
		if variable, _, _ := strings.Cut(tt.entry, "="); got != accepted {
			assert.Contains(t, text, variable, tt)
		}
	}
}
