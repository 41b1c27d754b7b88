import inspect
import re
import sys
import unittest
from typing import Any, Iterator

import folio_numbers


def annotations_of(value: Any) -> Iterator[str]:
    """The annotations of a class's public fields and methods."""
    for base in getattr(value, "__mro__", ()):
        fields = vars(base).get("__annotations__", {})
        yield from (str(hint) for name, hint in fields.items() if not name.startswith("_"))
        for name, method in vars(base).items():
            if inspect.isfunction(method) and (name == "__init__" or not name.startswith("_")):
                yield from (str(hint) for hint in method.__annotations__.values())


def own_types() -> set[str]:
    """The classes and type aliases that the package's modules define."""
    modules = [module for name, module in sys.modules.items() if re.fullmatch(r"folio_numbers\.(?!stubs)\w+", name)]
    definition = re.compile(r"^(?:class )?([A-Z][a-z]\w*)(?:[(:]| = )", re.MULTILINE)
    return {name for module in modules for name in definition.findall(inspect.getsource(module))}


class ExportsTest(unittest.TestCase):
    def test_every_type_that_the_client_takes_or_returns_is_exported(self) -> None:
        exported = [getattr(folio_numbers, name) for name in folio_numbers.__all__]
        words = {word for one in exported for hint in annotations_of(one) for word in re.findall(r"\w+", hint)}
        named = words & own_types()
        self.assertIn("DrawnNumber", named)
        self.assertEqual(sorted(named - set(folio_numbers.__all__)), [])
