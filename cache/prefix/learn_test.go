package prefix

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// nameLike returns a name of a form, in which # is a number, % has 8 hex digits, and ? has 20 letters or digits. A bar
// marks the end of the expected prefix.
func nameLike(r *rand.Rand, form string) (name []byte) {
	for _, b := range []byte(form) {
		switch b {
		case '|':
		case '#':
			name = fmt.Append(name, r.IntN(20000))
		case '%':
			name = fmt.Appendf(name, "%08x", r.Uint32())
		case '?':
			for range 20 {
				name = append(name, "abcdefghijklmnopqrstuvwxyz0123456789"[r.IntN(36)])
			}
		default:
			name = append(name, b)
		}
	}
	return name
}

func TestLearnTellsTheKindsOfKeysOfFrameworksApart(t *testing.T) {
	for _, forms := range [][]string{
		{":1:product:|#", ":1:django.contrib.sessions.cache|?", ":1:views.decorators.cache.cache_page..GET.|%%.%%"},
		{"shop_database_cache:user:|#:cart", "shop_database_cache:|??", "shop_database_queues:|?"},
		{"laravel_cache_:|%%%", "laravel_cache_:lock:|#"},
		{"views/products/|#-2026#/%", "_session_id:|2::%%%", "cache:|%"},
		{"products::|#", "spring:session:sessions:|%-%", "spring:session:sessions:expires:|%-%"},
		{"wp:3:posts:|#", "wp:3:post_meta:|#", "wp:3:wc_session_id:|%", "wp:|4:posts:#"}, // a rare id ends a prefix
		{"bull:mail:|#", "bull:video:|#:lock"},
		{"row|#", "sess|?", "search|%", "lock_|00000#"},
		{"k|#", "PHPREDIS_SESSION:|?"},
		{"|%%", "rate:|10.0.0.#", "v2:|#"},
	} {
		r := rand.New(rand.NewPCG(1, 2))
		var keys [][]byte
		for i := range 1000 {
			if i%100 < len(forms) {
				keys = append(keys, nameLike(r, forms[i%100]))
			} else {
				keys = append(keys, nameLike(r, forms[0]))
			}
		}
		table := Learn(keys)
		assert.LessOrEqual(t, table.Len(), len(forms)+1, "%q", table.names)
		for _, form := range forms {
			want, _, _ := strings.Cut(form, "|")
			assert.Equal(t, want, table.Name(table.Find(nameLike(r, form))), "%q", table.names)
		}
	}
}

func TestManySubdivisionsDoNotDisplaceASmallKind(t *testing.T) {
	var keys [][]byte
	for i := range 2000 {
		keys = append(keys, fmt.Appendf(nil, "page:%c%c:%d", 'a'+i%10, 'a'+i/10%10, i), fmt.Append(nil, "lock:", i%5),
			fmt.Appendf(nil, "user:%d:item:%d", i%100, i))
	}
	table := Learn(keys)
	assert.Equal(t, MaxClasses, table.Len())
	assert.Equal(t, "lock:", table.Name(table.Find([]byte("lock:9"))))
	assert.Equal(t, "user:", table.Name(table.Find([]byte("user:17:item:9"))))
}

func TestFindReturnsTheLongestPrefixOfAnyName(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	keys := make([][]byte, 2000)
	for i := range keys {
		for range r.IntN(7) {
			keys[i] = append(keys[i], []string{"a", "bc", ":", "1", "\xff", strings.Repeat("x", 70)}[r.IntN(6)]...)
		}
	}
	for _, table := range []*Table{nil, Learn(nil), Learn(keys)} {
		for _, key := range keys {
			want := table.Len() - 1
			for !strings.HasPrefix(string(key), table.Name(want)) {
				want--
			}
			require.Equal(t, want, table.Find(key), "%q", key)
		}
		long := make([]byte, 100)
		assert.Zero(t, testing.AllocsPerRun(1, func() { table.Find(long) }))
	}
}
