"""The methods of redis-py for JSON, Bloom filters and search."""
import json
import struct

from redis import ResponseError
from redis.commands.search.field import NumericField, TagField, TextField, VectorField
from redis.commands.search.index_definition import IndexDefinition, IndexType
from redis.commands.search.query import Query

import server

SHOP = {"name": "Café 🐈", "open": True, "boss": None, "stock": {"tea": 3, "milk": 0.5},
        "items": [{"id": 1, "tags": ["a", "b"]}, {"id": 2, "tags": []}]}


class JSON(server.Test):
    def setUp(self):
        super().setUp()
        self.json = server.client(decode_responses=True).json()
        self.assertTrue(self.json.set("shop", "$", SHOP))

    def test_documents_are_read_whole_and_by_paths(self):
        j = self.json
        self.assertEqual(j.get("shop"), SHOP)
        self.assertEqual(list(j.get("shop")), list(SHOP))
        self.assertEqual(j.get("shop", "$"), [SHOP])
        self.assertEqual(j.get("shop", ".name", no_escape=True), "Café 🐈")
        self.assertEqual(j.get("shop", "items[1].id"), 2)
        self.assertEqual(j.get("shop", "$..id"), [1, 2])
        self.assertEqual(j.get("shop", "$.items[?(@.id>1)].id"), [2])
        self.assertEqual(j.get("shop", "$.open", "$.stock.tea"), {"$.open": [True], "$.stock.tea": [3]})
        self.assertEqual(j.get("shop", "$.none"), [])
        self.assertIsNone(j.get("none"))
        self.assertIsNone(j.get("none", "$.name"))
        self.assertEqual(self.redis.type("shop"), b"ReJSON-RL")
        self.assertGreater(j.debug("MEMORY", "shop"), 0)

    def test_numbers_keep_their_digits(self):
        numbers = [2**63 - 1, -2**63, 1798291200123456, 0.1, 1e-7, 1.5e300, 2.0]
        self.json.set("n", ".", numbers)
        self.assertEqual(repr(self.json.get("n")), repr(numbers))

    def test_values_are_set_merged_and_deleted(self):
        j = self.json
        self.assertIsNone(j.set("shop", "$.name", "x", nx=True))
        self.assertIsNone(j.set("shop", "$.city", "x", xx=True))
        self.assertTrue(j.set("shop", "$.city", "Oslo", nx=True))
        self.assertTrue(j.merge("shop", "$", {"stock": {"tea": None, "rice": 7}, "items": [1]}))
        self.assertEqual(j.get("shop"), {**SHOP, "stock": {"milk": 0.5, "rice": 7}, "items": [1], "city": "Oslo"})
        self.assertEqual(j.delete("shop", "$.stock.*"), 2)
        self.assertEqual(j.forget("shop", ".none"), 0)
        self.assertEqual(j.clear("shop", "$.items"), 1)
        self.assertEqual(j.get("shop", ".stock", ".items"), {".stock": {}, ".items": []})
        self.assertEqual(j.delete("shop"), 1)
        self.assertEqual(self.keys(), [])

    def test_several_keys(self):
        self.assertTrue(self.json.mset([("{k}1", "$", {"n": 1}), ("{k}2", ".", {"n": 2})]))
        self.assertEqual(self.json.mget(["{k}1", "{k}none", "{k}2"], ".n"), [1, None, 2])
        self.assertEqual(self.json.mget(["{k}1", "{k}2"], "$.n"), [[1], [2]])

    def test_scalars(self):
        j = self.json
        self.assertEqual(j.numincrby("shop", ".stock.tea", 2), 5)
        self.assertEqual(j.numincrby("shop", "$.stock.*", 0.25), [5.25, 0.75])
        self.assertEqual(j.numincrby("shop", "$.name", 1), [None])
        self.assertEqual(j.nummultby("shop", ".items[1].id", 4), 8)
        self.assertIs(j.toggle("shop", ".open"), False)
        self.assertEqual(j.toggle("shop", "$.open"), [1])
        self.assertEqual(j.strappend("shop", "bc", ".items[0].tags[0]"), 3)
        self.assertEqual(j.strlen("shop", "$.items[0].tags[*]"), [3, 1])
        self.assertEqual(j.type("shop"), "object")
        self.assertEqual(j.type("shop", "$.*"), ["string", "boolean", "null", "object", "array"])
        self.assertEqual(j.type("shop", ".items[0].id"), "integer")
        self.assertIsNone(j.type("none"))
        self.assertEqual(j.resp("shop", ".items[0].tags"), ["[", "abc", "b"])

    def test_arrays_and_objects(self):
        j, tags = self.json, ".items[0].tags"
        self.assertEqual(j.arrappend("shop", "$..tags", "c", {"d": 1}), [4, 2])
        self.assertEqual(j.arrinsert("shop", tags, 1, "x"), 5)
        self.assertEqual(j.arrindex("shop", tags, "b"), 2)
        self.assertEqual(j.arrindex("shop", "$..tags", "c", 1, 5), [3, -1])
        self.assertEqual(j.arrpop("shop", tags), {"d": 1})
        self.assertEqual(j.arrtrim("shop", tags, 1, 2), 2)
        self.assertEqual(j.get("shop", tags), ["x", "b"])
        self.assertEqual(j.arrlen("shop", "$.*"), [None, None, None, None, 2])
        self.assertEqual(j.objkeys("shop", ".stock"), ["tea", "milk"])
        self.assertEqual(j.objlen("shop"), 5)

    def test_a_change_keeps_the_deadline(self):
        self.redis.expire("shop", 1000)
        self.json.set("shop", "$.open", False)
        self.json.set("shop", "$", {})
        self.expire("shop")
        self.assertIsNone(self.json.get("shop"))

    def test_bad_calls_change_nothing(self):
        self.redis.set("text", "x")
        for call in (lambda: self.json.get("text"), lambda: self.json.get("shop", ".none"), lambda: self.json.get("shop", "$["),
                     lambda: self.json.set("none", "$.a", 1), lambda: self.json.arrappend("shop", ".name", 1),
                     lambda: self.redis.execute_command("JSON.SET", "shop", "$", "{")):
            self.assertRaises(ResponseError, call)
        self.assertEqual(self.json.get("shop"), SHOP)

    def test_pipelines(self):
        results = self.json.pipeline().set("a", "$", [1]).arrappend("a", ".", 2).get("a").get("shop", ".open").execute()
        self.assertEqual(results, [True, 2, [1, 2], True])


class Bloom(server.Test):
    def test_a_filter_grows_and_forgets_nothing(self):
        bf, items = self.redis.bf(), [f"item {i}" for i in range(2000)]
        self.assertTrue(bf.create("f", 0.001, 500, expansion=2))
        self.assertEqual([bf.add("f", "a"), bf.add("f", "a"), bf.exists("f", "a"), bf.exists("f", "b")], [1, 0, 1, 0])
        added = 1 + sum(bf.madd("f", *items))
        self.assertTrue(all(bf.mexists("f", *items)))
        self.assertLess(sum(bf.mexists("f", *range(2000))), 20)
        info = bf.info("f")
        self.assertEqual((info.capacity, info.filterNum, info.insertedNum, info.expansionRate), (3500, 3, added, 2))
        self.assertGreater(info.size, 0)
        self.assertEqual([bf.card("f"), bf.card("none"), bf.exists("none", "a")], [added, 0, 0])

    def test_options_of_insert(self):
        bf = self.redis.bf()
        self.assertRaisesRegex(ResponseError, "not found", bf.insert, "f", ["a"], noCreate=True)
        self.assertRaisesRegex(ResponseError, "not found", bf.info, "f")
        self.assertEqual(bf.insert("f", ["a", "b", "a"], capacity=2, error=0.0001, noScale=True), [1, 1, 0])
        self.assertRaisesRegex(ResponseError, "full", bf.add, "f", "c")
        self.assertRaisesRegex(ResponseError, "exists", bf.reserve, "f", 0.01, 10)

    def test_a_filter_is_copied_in_chunks(self):
        bf = self.redis.bf()
        bf.madd("f", *range(1000))
        position, chunk = bf.scandump("f", 0)
        while position:
            bf.loadchunk("copy", position, chunk)
            position, chunk = bf.scandump("f", position)
        self.assertEqual(bf.mexists("copy", *range(3000)), bf.mexists("f", *range(3000)))
        self.assertEqual(vars(bf.info("copy")), vars(bf.info("f")))


def packed(*vector):
    return struct.pack(f"<{len(vector)}f", *vector)


class Search(server.Test):
    def setUp(self):
        super().setUp()
        self.index = self.redis.ft("books")
        self.redis.hset("book:1", mapping={"title": "The Old Sea", "genre": "novel,classic", "year": 1952, "v": packed(0, 0)})
        self.create()
        self.redis.hset("book:2", mapping={"title": "Sea of Sand", "genre": "sci-fi", "year": 1965, "v": packed(3, 4)})
        self.redis.hset("book:3", mapping={"title": "Old Seals", "genre": "Novel", "year": 2001, "v": packed(1, 0)})
        self.redis.hset("film:1", mapping={"title": "Sea", "year": 1952})
        self.redis.set("book:count", 3)

    def create(self):
        fields = [TextField("title"), TagField("genre"), NumericField("year", sortable=True),
                  VectorField("v", "HNSW", {"TYPE": "FLOAT32", "DIM": 2, "DISTANCE_METRIC": "L2"})]
        self.index.create_index(fields, definition=IndexDefinition(prefix=["book:"]))

    def found(self, query, **params):
        return "".join(doc.id[-1] for doc in self.index.search(Query(query).no_content().sort_by("year"), params or None).docs)

    def test_queries(self):
        for query, want in {"*": "123", "sea": "12", "old sea": "1", "sand|seals": "23", '"old sea"': "1", '"sea old"': "", "sea*": "123",
                            "@title:old -@genre:{classic}": "3", "@genre:{novel}": "13", r"@genre:{sci\-fi|classic}": "12",
                            "@year:[(1952 +inf]": "23", "@year:[1952 1965] @title:sand": "2"}.items():
            with self.subTest(query):
                self.assertEqual(self.found(query), want)
        self.assertEqual(self.found("@year:[$least +inf] @genre:{$genre}", least=1960, genre="novel"), "3")
        self.assertEqual(self.found("@v:[VECTOR_RANGE 2 $v]", v=packed(0, 0)), "13")

    def test_pages_fields_and_distances(self):
        page = self.index.search(Query("*").sort_by("year", asc=False).paging(1, 5).return_field("title", as_field="name").with_scores())
        self.assertEqual((page.total, [(doc.name, doc.score) for doc in page.docs]), (3, [("Sea of Sand", 1), ("The Old Sea", 1)]))
        near = self.index.search(Query("*=>[KNN 2 @v $v AS d]").sort_by("d").return_fields("d"), {"v": packed(3, 3)})
        self.assertEqual([(doc.id, float(doc.d)) for doc in near.docs], [("book:2", 1), ("book:3", 13)])

    def test_the_index_follows_its_keys(self):
        self.redis.hset("book:1", "year", 2020)
        self.redis.hdel("book:3", "genre")
        self.assertEqual([self.found("*"), self.found("@genre:{novel}")], ["231", "1"])
        self.redis.expire("book:2", 100)
        self.expire("book:2")
        self.redis.delete("book:3")
        self.assertEqual(self.found("*"), "1")
        self.assertEqual(int(self.index.info()["num_docs"]), 1)

    def test_an_index_is_dropped_and_created_again(self):
        self.assertRaisesRegex(ResponseError, "Index already exists", self.create)
        self.index.dropindex()
        self.assertRaisesRegex(ResponseError, "(?i)unknown index name|no such index", self.index.search, "*")
        self.create()
        self.assertEqual(self.found("*"), "123")
        self.index.dropindex(delete_documents=True)
        self.assertEqual((self.indexes(), self.keys()), ([], ["book:count", "film:1"]))

    def test_json_documents(self):
        shops = self.redis.ft("shops")
        fields = [TagField("$.items[*].tags[*]", as_name="tag"), NumericField("$.stock.tea", as_name="tea"), TextField("$.name", as_name="name")]
        shops.create_index(fields, definition=IndexDefinition(prefix=["shop:"], index_type=IndexType.JSON))
        self.redis.json().set("shop:1", "$", SHOP)
        self.assertEqual([json.loads(doc.json) for doc in shops.search("@tag:{b} @tea:[3 3] CAFÉ").docs], [SHOP])
        self.redis.json().numincrby("shop:1", "$.stock.tea", 1)
        doc, = shops.search(Query("@tea:[4 4]").return_fields("name", "tea").return_field("$.stock", as_field="stock")).docs
        self.assertEqual((doc.name, doc.tea, json.loads(doc.stock)), ("Café 🐈", "4", {"tea": 4, "milk": 0.5}))
