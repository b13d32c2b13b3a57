"""The parts of RedisVL that rank texts or aggregate."""
from redisvl.extensions.router import Route, SemanticRouter
from redisvl.index import SearchIndex
from redisvl.query import AggregateHybridQuery, FilterQuery, HybridQuery, MultiVectorQuery, TextQuery, Vector
from redisvl.query.filter import Geo, GeoRadius, Tag, Text
from redisvl.redis.utils import array_to_buffer
from redisvl.utils.vectorize import CustomVectorizer

import server

TEXTS = {"a": "a red car with red seats", "b": "dogs chase cats", "c": "the red cat", "d": "a kitten"}


def names(rows):
    return "".join(row["name"] for row in rows)


class Queries(server.Test):
    def setUp(self):
        super().setUp()
        vector = {"dims": server.DIMENSIONS, "algorithm": "flat", "distance_metric": "cosine"}
        fields = [{"name": "name", "type": "tag"}, {"name": "text", "type": "text"}, {"name": "at", "type": "geo"},
                  {"name": "v", "type": "vector", "attrs": vector}]
        schema = {"index": {"name": "texts", "prefix": "text"}, "fields": fields}
        self.index = SearchIndex.from_dict(schema, **server.connection())
        self.index.create()
        self.index.load([{"name": name, "text": text, "at": f"{i},0", "v": array_to_buffer(server.embed(text), "float32")}
                         for i, (name, text) in enumerate(TEXTS.items())], id_field="name")

    def test_the_best_texts_come_first(self):
        query = TextQuery("red cat", "text", num_results=2, return_fields=["name"], stopwords=None)
        self.assertEqual(names(self.index.query(query)), "cb")
        query.set_text_weights({"red": 9})
        self.assertEqual(names(self.index.query(query)), "ca")

    def test_filters_find_places_and_misspelt_words(self):
        for condition in (Geo("at") == GeoRadius(3.1, 0, 20, "km"), Text("text") % "%kiten%"):
            self.assertEqual(names(self.index.query(FilterQuery(condition, return_fields=["name"]))), "d")

    def test_hybrid_queries_join_texts_and_vectors(self):
        question = dict(text="red", text_field_name="text", vector=server.embed("cat"), vector_field_name="v",
                        return_fields=["name"], stopwords=None)
        self.assertEqual(names(self.index.query(AggregateHybridQuery(**question))), "cdab")
        if server.CLUSTER:  # that client finds no node for FT.HYBRID
            return
        self.assertEqual(names(self.index.query(HybridQuery(**question, combination_method="LINEAR"))), "cdab")
        self.assertEqual(names(self.index.query(HybridQuery(**question, combination_method="RRF"))), "cadb")

    def test_several_vectors_have_a_joint_score(self):
        vectors = [Vector(vector=server.embed(text), field_name="v") for text in ("cat", "dog")]
        self.assertEqual(names(self.index.query(MultiVectorQuery(vectors, return_fields=["name"], num_results=1))), "b")

    @server.needs_plain_client
    def test_a_cursor_updates_all_matches(self):
        self.index.update_by_filter(Tag("name") != "b", {"seen": "yes"}, batch_size=1)
        self.assertEqual([self.redis.hget(key, "seen") for key in self.keys()], [b"yes", None, b"yes", b"yes"])


class Router(server.Test):
    def test_a_question_takes_the_nearest_route(self):
        routes = [Route(name="pets", references=["cats", "dogs"]), Route(name="traffic", references=["cars"])]
        router = SemanticRouter("topics", routes, CustomVectorizer(embed=server.embed), **server.connection())
        self.assertEqual([router(text).name for text in ("my kitten", "a truck", "salmon")], ["pets", "traffic", None])
        self.assertEqual([match.name for match in router.route_many("cat cat car car car", max_k=2)], ["traffic", "pets"])
