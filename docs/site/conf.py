"""Sphinx settings for "make site". The Markdown has no markup for the site, so the navigation is added here."""

import json
import os
import posixpath
import re
import shutil
from pathlib import Path

from docutils import nodes
from pygments.lexers.special import TextLexer
from sphinx.application import Sphinx

project = html_title = "heartbeatd and drbdd " + os.environ["VERSION"]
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
templates_path = ["templates"]
html_copy_source = html_show_copyright = html_use_index = False

# A page belongs to the first row of the manual's index that links to it. These rows get the other pages of a directory.
OTHERS = {"docs/compat/": "Migrate", "docs/": "Look something up"}
# These pages precede the parts.
FIRST = ["docs/README", "docs/recovery/runbook"]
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


def parts(app: Sphinx, pages: list[str]) -> dict[str, list[str]]:
    """Divide pages as the table of the manual's index does."""
    result: dict[str, list[str]] = {}
    home = {}
    for task, links in re.findall(r"^\| ([a-z ]+) \| (\[.*) \|$", Path(app.srcdir, "docs/README.md").read_text(encoding="utf-8"), re.MULTILINE):
        result[task.capitalize()] = []
        for target in re.findall(r"\]\(([^)#]+)\.md", links):
            home.setdefault("docs/" + target, task.capitalize())
    for page in pages:
        if page not in FIRST:
            result[home.get(page) or next(part for start, part in OTHERS.items() if page.startswith(start))].append(page)
    return result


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
        source[0] += toctree(FIRST)
        for part, own in parts(app, pages).items():
            source[0] += toctree(own, f":caption: {part}\n")


def name_excluded_pages(app: Sphinx, name: str, source: list[str]) -> None:
    """Replace a link to a page that the site leaves out by that page's path in the sources."""
    source[0] = re.sub(r"\[([^]]*)\]\((?:\.\./)*((?:internals|specs)/[^)#]*)[^)]*\)", r"\1 (`docs/\2`)", source[0])


def sections(app: Sphinx, page: str) -> list[dict[str, str]]:
    """Return each section of a page, without the text of its subsections."""
    found = []
    tree = app.env.get_doctree(page)
    for markup in list(tree.findall(nodes.raw)):
        markup.parent.replace(markup, nodes.Text(" "))
    for section in tree.findall(nodes.section):
        text = " ".join(part.astext() for part in section.children[1:] if not isinstance(part, nodes.section))
        anchor = "#" + section["ids"][0] if found else ""
        found.append({"url": f"{page}.html{anchor}", "page": app.env.titles[page].astext(), "title": section[0].astext(), "text": " ".join(text.split())})
    return found


def add_index(app: Sphinx, error: Exception | None) -> None:
    """Write index.html, and replace the search index of Sphinx, which knows only whole pages."""
    if error is None:
        index = [section for page in sorted(app.env.found_docs) for section in sections(app, page)]
        Path(app.outdir, "searchindex.js").write_text(f"const SECTIONS = {json.dumps(index)};\n", encoding="utf-8")
        shutil.copyfile(Path(app.outdir, root_doc + ".html"), Path(app.outdir, "index.html"))


def setup(app: Sphinx) -> None:
    for language in ["prints", "states", "log"]:
        app.add_lexer(language, TextLexer)
    app.connect("source-read", add_navigation)
    app.connect("source-read", name_excluded_pages)
    app.connect("build-finished", add_index)
