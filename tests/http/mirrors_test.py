"""What operators see of mirrors over HTTP."""

from api_case import ApiCase


class Mirrors(ApiCase):
    def test_a_mirror_is_listed_with_its_topics(self):
        api = self.serve()
        self.assertEqual(api("GET /mirrors"), {"mirrors": []})
        source = self.start_mirror(api.node)
        mirror, = api("GET /mirrors")["mirrors"]
        self.assertEqual(mirror["settings"]["source"], [f"127.0.0.1:{source.kafka_port}"])
        self.assertEqual([(topic["name"], topic["state"]) for topic in mirror["topics"]], [("copied", "copying")])
        offsets, = api("GET /mirrors?topic=copied")["mirrors"][0]["topics"][0]["offsets"]
        self.assertEqual((offsets["end_offset"], offsets["source_end_offset"]), (1, 1))
