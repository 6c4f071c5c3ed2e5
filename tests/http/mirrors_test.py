"""What operators see of mirrors over HTTP."""

from api_case import ApiCase
from nodes import until


class Mirrors(ApiCase):
    def test_a_mirror_is_listed_with_its_topics(self):
        api = self.serve()
        self.assertEqual(api("GET /mirrors"), {"mirrors": []})
        source = self.start_mirror(api.node)
        mirror, = api("GET /mirrors")["mirrors"]
        self.assertEqual(mirror["settings"]["source"], [f"127.0.0.1:{source.kafka_port}"])
        self.assertEqual([(topic["name"], topic["state"]) for topic in mirror["topics"]], [("copied", "copying")])

        def after_the_first_record():
            offsets, = api("GET /mirrors?topic=copied")["mirrors"][0]["topics"][0]["offsets"]
            return offsets["end_offset"] > 0 and offsets
        offsets = until(after_the_first_record, "the record is copied")
        self.assertEqual((offsets["end_offset"], offsets["source_end_offset"]), (1, 1))
