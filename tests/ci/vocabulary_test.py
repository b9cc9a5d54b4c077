"""The lint of private words finds them in names and comments, and accepts what must stay."""

import sys
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts/ci"))
from vocabulary import find_private_words  # noqa: E402


def names_found(path, text, old_names=()):
    return [finding.split(": ")[1] for finding in find_private_words(path, text, set(old_names))]


class Vocabulary(unittest.TestCase):
    def test_a_private_word_is_found_in_names_and_comments_of_each_language(self):
        self.assertEqual(["IsLonely", "has_room_", "pieces"], names_found("a.cc", "bool IsLonely(bool has_room_);  // two pieces\n"))
        self.assertEqual(["judge", "Nobody", "rot"], names_found("a.py", 'def judge():\n    """Nobody calls it."""\n    pass  # rot\n'))

    def test_a_finding_names_the_line_and_the_standard_term(self):
        self.assertEqual(["a.h:2: kPatience: use timeout"], list(find_private_words("a.h", "\nint kPatience;\n", set())))

    def test_strings_longer_words_and_exceptions_are_accepted(self):
        text = 'Log("damaged");  // The node sets the data aside in df_meta.damaged.1.\nint outstanding, lifetime, k_bit_rot;\n'
        self.assertEqual([], names_found("a.cc", text))

    def test_a_name_of_the_first_release_is_accepted_but_not_the_plain_word(self):
        self.assertEqual(["life"], names_found("a.cc", "Judges* all;\nint life = message.life();\n", ["Judges", "life"]))


if __name__ == "__main__":
    unittest.main()
