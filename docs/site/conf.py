"""Sphinx settings for "make site". The Markdown has no markup for the site, so the navigation is added here."""

import posixpath
import re
import shutil
from pathlib import Path

from pygments.lexers.special import TextLexer
from sphinx.application import Sphinx

project = html_title = "heartbeatd and drbdd"
root_doc = "README"
include_patterns = ["README.md", "docs/**.md"]
exclude_patterns = ["docs/internals", "docs/specs"]  # The site is for operators.
extensions = ["myst_parser", "sphinx_rtd_theme"]
myst_heading_anchors = 4
smartquotes = False  # It would turn --option into a dash.
highlight_language = "text"
suppress_warnings = ["misc.highlighting_failure"]  # Such a block is shown without colours.

html_theme = "sphinx_rtd_theme"
html_theme_options = {"sticky_navigation": False, "navigation_depth": 3, "prev_next_buttons_location": None}
html_static_path = ["static"]
html_css_files = ["manual.css"]
html_search_scorer = str(Path(__file__).with_name("scorer.js"))
html_copy_source = html_show_copyright = html_use_index = False

# A page belongs to the first part whose expression matches its name.
PARTS = {
    "Migrate": r"docs/compat/",
    "Reference": r"docs/reference/",
    "Develop": r"docs/(CONTRIBUTING|architecture)",
    "Operate": r"docs/",
}
# This index has the other pages of its directory below it.
FOLDED = ["docs/reference/man/README"]


def in_order(app: Sphinx, pages: list[str]) -> list[str]:
    """Sort pages as the indexes of the manual first link to them."""
    order = ["docs/README"]
    for index in ["docs/README", "docs/compat/README", "docs/architecture", *FOLDED]:
        for target in re.findall(r"\]\(([^)#]+)\.md", Path(app.srcdir, index + ".md").read_text(encoding="utf-8")):
            order.append(posixpath.normpath(posixpath.join(posixpath.dirname(index), target)))
    order += sorted(pages)
    return sorted(pages, key=order.index)


def parent(page: str) -> str:
    index = posixpath.dirname(page) + "/README"
    return index if index in FOLDED and index != page else root_doc


def toctree(pages: list[str], options: str = "") -> str:
    return "\n```{toctree}\n:hidden:\n" + options + "\n" + "".join(f"/{page}\n" for page in pages) + "```\n"


def add_navigation(app: Sphinx, name: str, source: list[str]) -> None:
    pages = in_order(app, [page for page in app.env.found_docs if page != root_doc and parent(page) == name])
    if name in FOLDED:
        source[0] += toctree(pages)
    elif name == root_doc:
        for part in ["Operate", "Migrate", "Reference", "Develop"]:
            own = [page for page in pages if next(p for p in PARTS if re.match(PARTS[p], page)) == part]
            source[0] += toctree(own, f":caption: {part}\n")


def name_excluded_pages(app: Sphinx, name: str, source: list[str]) -> None:
    """Replace a link to a page that the site leaves out by that page's path in the sources."""
    source[0] = re.sub(r"\[([^]]*)\]\((?:\.\./)*((?:internals|specs)/[^)#]*)[^)]*\)", r"\1 (`docs/\2`)", source[0])


def add_index(app: Sphinx, error: Exception | None) -> None:
    if error is None:
        shutil.copyfile(Path(app.outdir, root_doc + ".html"), Path(app.outdir, "index.html"))


def setup(app: Sphinx) -> None:
    for language in ["prints", "states", "log"]:
        app.add_lexer(language, TextLexer)
    app.connect("source-read", add_navigation)
    app.connect("source-read", name_excluded_pages)
    app.connect("build-finished", add_index)
