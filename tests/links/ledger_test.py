import unittest

from ledger import Ledger


def ledger_of(*lines):
    ledger = Ledger()
    for line in lines:
        ledger.add(line)
    return ledger


class LedgerTest(unittest.TestCase):
    def test_a_pause_counts_for_each_partition_and_up_to_the_end(self):
        ledger = ledger_of("500 write 0 0 0", "500 write 1 0 0", "2000 write 0 1 1", "9000 write 0 2 2", "3000 commit g")
        self.assertEqual(ledger.pauses(1, 10), {"write": 9, "read": 0, "commit": 7, "share": 0, "transaction": 0})
        self.assertEqual(ledger.served_since(2.5), 2)

    def test_a_record_that_is_lost_doubled_or_failed_is_a_fault(self):
        self.assertEqual(ledger_of("1 write 0 5 5", "1 write 0 6 None", "1 error try again").faults, [])
        for line in "1 write 0 5 6", "1 read g/0 5 4", "1 failed timed out":
            self.assertEqual(len(ledger_of(line).faults), 1, line)

    def test_a_group_must_read_what_was_acknowledged(self):
        ledger = ledger_of("1 write 0 0 0", "2 write 0 1 1", "3 read g/0 1 1", "3 read h/0 0 0", "3 read h/0 1 1")
        self.assertEqual(list(ledger.unread(ledger.written())), ["g/0 has not read 1 records, first 0"])
