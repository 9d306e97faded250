#!/usr/bin/env python3
"""Draws the part `cluster` of what `scripts/bench --json` has written.

    chart.py FIGURES.json > docs/pictures/cluster.svg
"""

import itertools
import json
import sys
from html import escape
from pathlib import Path

from measures import GOSSIP
from report import number

PANEL_WIDTH, PANEL_HEIGHT, PANELS_ABREAST = 300, 160, 3
NAME_WIDTH, BAR_WIDTH, BAR_STEP = 84, 150, 19


def panel(figures: list[dict]) -> list[str]:
    """One figure: a bar for each system, from zero."""
    unit = figures[0]["unit"]
    most = max(figure["median"] for figure in figures)
    lines = [f'<text y="14" font-weight="bold">{escape(figures[0]["figure"])}</text>',
             f'<text y="29" fill="#555">{escape(unit)}; '
             f'{"more" if unit.endswith("/s") else "less"} is better</text>']
    for place, figure in enumerate(figures):
        top, width = 37 + place * BAR_STEP, BAR_WIDTH * figure["median"] / most
        colour = "#0072b2" if figure["system"] == GOSSIP else "#b4b4b4"
        lines += [f'<text y="{top + 11}">{escape(figure["system"])}</text>',
                  f'<rect x="{NAME_WIDTH}" y="{top}" width="{width:.1f}" height="14" fill="{colour}"/>',
                  f'<text x="{NAME_WIDTH + width + 5:.1f}" y="{top + 11}">'
                  f'{number(figure["median"])}</text>']
    return lines


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    figures = [figure for figure in json.loads(Path(sys.argv[1]).read_bytes())["figures"]
               if figure["part"] == "cluster"]
    if not figures:
        sys.exit(f"{sys.argv[1]} has no figures of the part cluster; run scripts/bench cluster")
    panels = [list(group) for _, group in itertools.groupby(figures, lambda one: one["figure"])]
    width, height = PANELS_ABREAST * PANEL_WIDTH, -(-len(panels) // PANELS_ABREAST) * PANEL_HEIGHT + 16
    print(f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
          f'viewBox="0 0 {width} {height}" font-family="sans-serif" font-size="12">')
    print('<title>Clusters of three nodes</title><rect width="100%" height="100%" fill="#fff"/>')
    for place, one in enumerate(panels):
        row, column = divmod(place, PANELS_ABREAST)
        print(f'<g transform="translate({12 + column * PANEL_WIDTH} {8 + row * PANEL_HEIGHT})">',
              *panel(one), "</g>", sep="")
    print("</svg>")


if __name__ == "__main__":
    main()
