# django-redis stores and reads values, counts, and deletes keys by pattern.
#
#   python djangoredis.py host port
import sys

from django.conf import settings

settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"redis://{sys.argv[1]}:{sys.argv[2]}/1"}})

from django.core.cache import cache

cache.set("user", {"name": "x"}, 60)
assert cache.get("user") == {"name": "x"} and 0 < cache.ttl("user") <= 60
assert cache.add("count", 1) and not cache.add("count", 5)
assert cache.incr("count") == 2
cache.set_many({f"page:{i}": i for i in range(100)})
assert len(cache.get_many([f"page:{i}" for i in range(200)])) == 100
assert cache.delete_pattern("page:1*") == 11
assert len(cache.keys("page:*")) == 89
cache.clear()
assert cache.get("user") is None
print("done")
