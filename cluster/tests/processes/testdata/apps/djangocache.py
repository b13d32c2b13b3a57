# Django's own cache backend uses database 1 at two nodes. clear() must delete all keys of that database, and no others.
#
#   python djangocache.py address address
import sys

import redis
from django.conf import settings
from django.core.cache import caches

backend = "django.core.cache.backends.redis.RedisCache"
settings.configure(CACHES={name: {"BACKEND": backend, "LOCATION": f"redis://{address}/1"} for name, address in zip(("default", "other"), sys.argv[1:])})
here, there = caches["default"], caches["other"]
first = redis.from_url(f"redis://{sys.argv[1]}/0")
first.set("django:bystander", 1)

pages = {f"page:{i}": i for i in range(300)}
assert here.set_many(pages, 600) == []
assert there.get_many(pages) == pages
assert here.add("count", 1) and not there.add("count", 5)
assert there.incr("count") == 2 and here.incr("count") == 3
here.delete_many(list(pages)[:100])
assert len(there.get_many(pages)) == 200
assert here.clear()
assert there.get_many(pages) == {} and here.get_many(pages) == {}
assert first.exists("django:bystander")
print("done")
