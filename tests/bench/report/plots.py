"""Draws tables as bars in SVG. The background is transparent, and all colours read on white and on black."""

import dataclasses
from xml.sax.saxutils import escape

from tables import number_in

TEXT, OURS, OTHERS = "#777f88", "#2f81f7", "#8b949e"
WIDTH, ROW, BAR, LETTER = 900, 22, 14, 7.4  # pixels; a letter's width is an estimate
HEAD = 56  # above the first bar


@dataclasses.dataclass(frozen=True)
class Plot:
    table: str
    column: str
    title: str
    panel: str  # the heading of a panel; {} is the first cell of its rows
    without: tuple = ()  # ways that would dwarf the others


def text(x, y, words, style=""):
    return f'<text x="{x:.0f}" y="{y:.0f}"{" " + style if style else ""}>{escape(words)}</text>'


def bars(x, width, cells):
    """One panel. Its longest bar fills it, and each bar has its number, so it needs no axis."""
    longest = max(map(number_in, cells.values())) or 1
    room = width - LETTER * max(map(len, cells.values())) - 20
    for row, (way, cell) in enumerate(cells.items()):
        y, length = HEAD + row * ROW, max(1.5, room * number_in(cell) / longest)
        colour = OURS if way.startswith("quorumd") else OTHERS
        yield f'<rect x="{x:.0f}" y="{y}" width="{length:.1f}" height="{BAR}" rx="2" fill="{colour}"/>'
        yield text(x + length + 5, y + BAR - 2, cell)


def draw(plot, table):
    """One panel for each value of the first column, and one bar for each value of the second."""
    panels = {}
    for row in table.rows:
        if row[1] not in plot.without:
            panels.setdefault(row[0], {})[row[1]] = row[table.heading.index(plot.column)].partition(" [")[0]
    ways = list(next(iter(panels.values())))
    left = LETTER * max(map(len, ways)) + 20
    width, height = (WIDTH - left) / len(panels), HEAD + ROW * len(ways) + 4
    parts = [f"<title>{escape(plot.title)}</title>", text(0, 16, plot.title, 'font-size="15" font-weight="bold"')]
    for row, way in enumerate(ways):
        style = 'text-anchor="end"' + (f' fill="{OURS}"' if way.startswith("quorumd") else "")
        parts.append(text(left - 10, HEAD + row * ROW + BAR - 2, way, style))
    for number, (name, cells) in enumerate(panels.items()):
        parts.append(text(left + number * width, HEAD - 10, plot.panel.format(name), 'font-weight="bold"'))
        parts.extend(bars(left + number * width, width, cells))
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" '
                      f'viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="13" fill="{TEXT}" role="img">',
                      *parts, "</svg>\n"])
