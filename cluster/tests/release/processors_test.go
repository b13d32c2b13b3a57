//go:build processes && amd64

package release

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// luaTerms are computed for pairs of ordinary and odd numbers.
var luaTerms = strings.Fields(`x*y-x x/y x%y x^y -x math.sin(x) math.cos(x) math.tan(x) math.asin(x) math.acos(x)
	math.atan(x) math.atan2(x,y) math.sinh(x) math.cosh(x) math.tanh(x) math.exp(x) math.log(x) math.log10(x)
	math.sqrt(x) math.deg(x) math.rad(x) math.fmod(x,y) math.ldexp(x,y) math.frexp(x) math.modf(x) math.floor(x)
	math.max(x,y) math.random(x,y) bit.tobit(x) bit.lshift(x,y) tostring(x/y) cmsgpack.pack(x/y) cjson.encode(x)
	string.format('%d%x%c%g',x,x,y,x/y) struct.pack('blLi3f',x,x,x,x,x/y) string.sub('abc',x,y) ({1,2})[x]`)

const luaComparison = `math.randomseed(1)
local numbers = {0, 1, 0.5, 2^31, 2^32, 2^53, 2^63, 2^64, 1e22, 1e308, 5e-324, 1/0, 0/0}
for i = 1, 300 do numbers[#numbers+1] = math.random() * 7^(i%%4) end
for i = 1, #numbers do table.insert(numbers, 2*i, -numbers[2*i-1]) end
for i, x in ipairs(numbers) do
	for j = i > 26 and i-3 or 1, math.max(i, 30) do
		local y = numbers[j]
		local _, z = pcall(function() return %s end)
		redis.call('APPEND', KEYS[1], type(z) == 'number' and struct.pack('df', z, z) or tostring(z))
	end
end
return redis.sha1hex(redis.call('GETDEL', KEYS[1]))`

// floatCommands store floats and read them. Each # stands for a random number from 0 to 80.
var floatCommands = []string{
	"INCRBYFLOAT n #", "HINCRBYFLOAT h f -#", "ZADD a # x # y", "ZINCRBY b # x", "ZADD b INCR # y",
	"ZUNIONSTORE z 2 a b WEIGHTS # #", "ZRANGE z 0 -1 WITHSCORES",
	"ZINTERSTORE z 2 a b WEIGHTS # -#", "ZRANGE z 0 -1 WITHSCORES",
	"GEOADD g # # x -# # y # -# z", "GEOPOS g x y z", "GEODIST g x y mi", "GEOHASH g x", "ZSCORE g y",
	"GEOSEARCHSTORE z g FROMLONLAT # # BYRADIUS 90# km STOREDIST", "ZRANGE z 0 -1 WITHSCORES",
	"GEOSEARCHSTORE z g FROMMEMBER x BYBOX 90# 90# mi STOREDIST", "ZRANGE z 0 -1 WITHSCORES",
	"JSON.SET j $ [#,#]", "JSON.NUMINCRBY j $[*] #", "JSON.NUMMULTBY j $[*] #", "JSON.NUMPOWBY j $[*] #e-1",
	"PFADD p # # # # # # # #", "PFCOUNT p", "DEL f", "BF.RESERVE f #e-3 1000", "BF.INFO f",
}

// Each replica computes a write itself, and the nodes of a cluster may have different processors.
func TestProcessesOnAMD64AndARM64StoreTheSameBits(t *testing.T) {
	if testing.Short() {
		t.Skip("the build for arm64 takes minutes")
	}
	_, err := exec.LookPath("qemu-aarch64")
	require.NoError(t, err, "install the package qemu-user")
	program := filepath.Join(t.TempDir(), "duva")
	build := exec.Command("go", "build", "-C", top, "-o", program+".arm64")
	build.Env = append(os.Environ(), "GOARCH=arm64")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.NoError(t, os.WriteFile(program, []byte("#!/bin/sh\nexec qemu-aarch64 \"$0.arm64\" \"$@\"\n"), 0o700))

	all := newServers(t, t.TempDir(), 2)
	all[0].restart()
	all[1].start(program, "--save", "")
	awaitReady(all[1])
	amd, arm := all[0].client(), all[1].client()
	defer amd.Close()
	defer arm.Close()
	compare := func(name string, args ...string) {
		want, err := amd.Do(args...)
		require.NoError(t, err, name)
		got, err := arm.Do(args...)
		require.NoError(t, err, name)
		if text(got) != text(want) {
			t.Errorf("%s: amd64 has %s, and arm64 %s", name, text(want), text(got))
		}
	}
	for _, term := range luaTerms {
		compare(term, "EVAL", fmt.Sprintf(luaComparison, term), "1", "bits")
	}
	random, mark := rand.New(rand.NewPCG(1, 2)), regexp.MustCompile("#")
	for range 200 {
		for _, form := range floatCommands {
			command := mark.ReplaceAllStringFunc(form, func(string) string { return fmt.Sprint(80 * random.Float64()) })
			compare(command, strings.Fields(command)...)
		}
	}
}
