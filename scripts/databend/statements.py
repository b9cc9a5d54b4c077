"""Splits SQL text into statements, because the engine takes one statement at a time."""

import re

# An unclosed quotation or comment extends to the end of the text.
TOKEN = re.compile(r"""
    (?P<blank> \s+ | --[^\n]* | /\*.*?\*/ )
  | /\*.*
  | '(?:\\.|[^'])*'? | "(?:\\.|[^"])*"? | `[^`]*`? | \$\$.*?(?:\$\$|\Z)
  | .
""", re.DOTALL | re.VERBOSE)


def split(text: str) -> tuple[list[str], str]:
    """Returns the statements that end with a semicolon, and the unfinished rest, which may be "". Comments between statements are dropped."""
    statements, current = [], ""
    for token in TOKEN.finditer(text):
        if token[0] == ";":
            statements.append(current)
            current = ""
        elif current or not token["blank"]:
            current += token[0]
    return [statement for statement in statements if statement], current
