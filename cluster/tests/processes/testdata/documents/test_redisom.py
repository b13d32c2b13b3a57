"""The models of redis-om, in hashes and in JSON."""
import datetime
import os
import struct
from typing import List, Optional

import server

os.environ["REDIS_OM_URL"] = server.URL + ("" if server.WAY == "default" else "?protocol=2")  # the library reads it when it is imported

import aredis_om
from redis_om import Coordinates, GeoFilter
from redis_om import EmbeddedJsonModel, Field, HashModel, JsonModel, KNNExpression, Migrator, NotFoundError, VectorFieldOptions


class Person(HashModel, index=True):
    name: str = Field(index=True, sortable=True)
    email: str = Field(index=True)
    age: int = Field(index=True, sortable=True)
    member: bool = Field(index=True)
    joined: datetime.date = Field(index=True)
    bio: str = Field(index=True, full_text_search=True)


class Address(EmbeddedJsonModel, index=True):
    city: str = Field(index=True)


class Customer(JsonModel, index=True):
    name: str = Field(index=True, sortable=True)
    email: str = Field(index=True)
    age: int = Field(index=True, sortable=True)
    member: bool = Field(index=True)
    joined: datetime.date = Field(index=True)
    bio: str = Field(index=True, full_text_search=True)
    nickname: Optional[str] = Field(index=True, default=None)
    address: Address = Address(city="Oslo")
    skills: List[str] = Field(index=True, default=[])


class Article(JsonModel, index=True):
    title: str = Field(index=True)
    embedding: List[float] = Field([], vector_options=VectorFieldOptions.flat(
        VectorFieldOptions.TYPE.FLOAT32, server.DIMENSIONS, VectorFieldOptions.DISTANCE_METRIC.COSINE))
    distance: Optional[float] = Field(None, index=False)


class Shop(JsonModel, index=True):
    at: Coordinates = Field(index=True)


class Visit(aredis_om.JsonModel, index=True):
    page: str = aredis_om.Field(index=True)


def names(query):
    return [found.name for found in query.sort_by("age").all()]


@server.needs_plain_client
class Hashes(server.Test):
    model = Person

    def setUp(self):
        super().setUp()
        Migrator().run()
        self.ann, self.bob, self.cy = (
            self.model(name=name, email=f"{name.lower()}@{host}", age=age, member=age > 30, joined=datetime.date(year, 1, 1), bio=bio).save()
            for name, host, age, year, bio in (("Ann", "example.com", 28, 2020, "Writes Go, and rides a bike."),
                                               ("Bob", "example.org", 35, 2022, "Rides a horse"), ("Cy", "example.com", 100, 2024, "Writes poems")))

    def test_queries(self):
        m = self.model
        for condition, want in ((m.email == "bob@example.org", "Bob"), (m.name != "Bob", "Ann Cy"), (m.name << ["Ann", "Cy", "Dee"], "Ann Cy"),
                                (m.name >> ["Ann"], "Bob Cy"), (m.age << [28, 100], "Ann Cy"), ((m.age > 28) & (m.age <= 35), "Bob"),
                                (m.member == True, "Bob Cy"), (m.member == False, "Ann"), (m.joined > datetime.date(2021, 6, 1), "Bob Cy"),
                                (m.bio % "rides", "Ann Bob"), (m.bio % "poe*", "Cy"), (m.email.startswith("an"), "Ann"),
                                (m.email.endswith(".com"), "Ann Cy"), (m.email.contains("b@ex"), "Bob"),
                                (((m.name == "Cy") & (m.age > 2)) | ~(m.bio % "writes"), "Bob Cy")):
            with self.subTest(m.find(condition).query):
                self.assertEqual(names(m.find(condition)), want.split())

    def test_order_pages_and_counts(self):
        m = self.model
        self.assertEqual([found.name for found in m.find().sort_by("-name").page(1, 2)], ["Bob", "Ann"])
        self.assertEqual([found.age for found in m.find().sort_by("age").all(batch_size=2)], [28, 35, 100])
        self.assertEqual(m.find(m.age > 30).count(), 2)
        self.assertEqual(m.find(m.age == 28).first(), self.ann)
        self.assertEqual(m.find(m.age == 35).values("name", "age").all(), [{"name": "Bob", "age": 35}])
        self.assertCountEqual(m.all_pks(), [self.ann.pk, self.bob.pk, self.cy.pk])

    def test_models_change_expire_and_are_deleted(self):
        m = self.model
        self.ann.update(age=101)
        m.find(m.name == "Bob").update(bio="Sails")
        self.assertEqual((names(m.find()), names(m.find(m.bio % "rides")), m.get(self.bob.pk).bio), (["Bob", "Cy", "Ann"], ["Ann"], "Sails"))
        self.cy.expire(1000)
        self.expire(self.cy.key())
        self.assertEqual(m.find(m.age < 50).delete(), 1)
        self.assertRaises(NotFoundError, m.get, self.bob.pk)
        self.assertEqual(names(m.find()), ["Ann"])

    def test_a_changed_schema_rebuilds_the_index(self):
        self.redis.set(self.model.Meta.index_name + ":hash", "that of another schema")
        Migrator().run()
        self.assertEqual(names(self.model.find()), ["Ann", "Bob", "Cy"])


class Documents(Hashes):
    model = Customer

    def test_nested_fields_and_lists(self):
        self.bob.update(address=Address(city="São Paulo"), skills=["go", "c++"], nickname="bobby")
        for condition in (Customer.address.city == "São Paulo", Customer.skills << ["c++"], Customer.nickname == "bobby"):
            self.assertEqual(names(Customer.find(condition)), ["Bob"])
        self.assertEqual(names(Customer.find(Customer.address.city == "oslo")), ["Ann", "Cy"])

    def test_nearest_vectors(self):
        Article.add([Article(title=title, embedding=server.embed(title)) for title in ("cat", "cat and dog", "dog", "car")])
        knn = KNNExpression(2, Article.embedding, Article.distance, struct.pack(f"<{server.DIMENSIONS}f", *server.embed("kitten kitten puppy")))
        found = sorted(Article.find(Article.title != "cat", knn=knn).all(), key=lambda article: article.distance)
        self.assertEqual([article.title for article in found], ["cat and dog", "dog"])

    async def test_async_models(self):
        await aredis_om.Migrator().run()
        visit = await Visit(page="/a?b=c").save()
        self.assertEqual(await Visit.find(Visit.page == "/a?b=c").all(), [visit])
        await Visit.db().aclose()


@server.needs_plain_client
class Places(server.Test):
    def test_shops_are_found_within_a_radius(self):
        Migrator().run()
        north, _ = Shop(at=(59.91, 10.75)).save(), Shop(at=(41.9, 12.5)).save()
        near = GeoFilter(longitude=10.7, latitude=59.9, radius=10, unit="km")
        self.assertEqual([shop.pk for shop in Shop.find(Shop.at == near).all()], [north.pk])
