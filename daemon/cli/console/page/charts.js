// Two instruments, for writes and for reads: how many a second, and how long they take. One moment is marked in both,
// by the pointer or by the arrow keys.
import { h, rateText, say, shortest, timeText } from "./dom.js";

const svgNamespace = "http://www.w3.org/2000/svg";
const width = 600; // of the drawings, which are stretched to their place
const height = 100;
const minute = 60000;

function svg(tag, attributes = {}, ...children) {
  const element = document.createElementNS(svgNamespace, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

/** The next value above that a person reads easily. */
function niceAbove(value) {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 1.5, 2, 3, 4, 5, 7.5, 10].map((n) => n * power).find((n) => n >= value * 0.999);
}

/** One scale with lines on it. `values` takes a point and returns a number or null. */
class Plot {
  constructor(lines, text, filled) {
    this.filled = filled; // the first line stands on its area
    this.lines = lines;
    this.text = text;
    this.top = h("span", { class: "top" });
    this.marker = svg("line", { y1: 0, y2: height, class: "marker", visibility: "hidden" });
    this.paths = lines.map(({ kind }) => svg("path", { class: kind }));
    this.area = svg("path", { class: "area" });
    this.element = h(
      "div",
      { class: "plot" },
      this.top,
      svg(
        "svg",
        { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", "aria-hidden": "true" },
        svg("line", { x1: 0, x2: width, y1: 0.5, y2: 0.5, class: "grid" }),
        svg("line", { x1: 0, x2: width, y1: height / 2, y2: height / 2, class: "grid" }),
        svg("line", { x1: 0, x2: width, y1: height - 0.5, y2: height - 0.5, class: "base" }),
        this.area,
        ...this.paths,
        this.marker,
      ),
    );
  }

  draw(points, x) {
    const most = Math.max(0, ...points.flatMap((p) => this.lines.map(({ value }) => value(p) ?? 0)));
    const scale = niceAbove(most);
    say(
      this.top,
      most > 0
        ? this.text(scale)
            .replace(/(\.\d*?)0+(?=\D)/, "$1")
            .replace(/\.(?=\D)/, "")
        : "",
    );
    const y = (v) => (height - 1 - (v / scale) * (height - 3)).toFixed(1);
    this.lines.forEach(({ value }, i) => {
      let line = "";
      let area = "";
      let begun = null;
      const close = (end) => {
        if (begun !== null) area += `L${end},${height}L${begun},${height}Z`;
        begun = null;
      };
      let before = null;
      for (const p of points) {
        const v = value(p);
        if (v === null) {
          close(before);
          before = null;
          continue;
        }
        const at = x(p).toFixed(1);
        const step = before === null ? `M${at},${y(v)}h0.01` : `L${at},${y(v)}`;
        line += step;
        area += step;
        if (before === null) begun = at;
        before = at;
      }
      close(before);
      this.paths[i].setAttribute("d", line);
      if (i === 0 && this.filled) this.area.setAttribute("d", area);
    });
  }

  mark(at) {
    this.marker.setAttribute("visibility", at === null ? "hidden" : "visible");
    if (at === null) return;
    this.marker.setAttribute("x1", at);
    this.marker.setAttribute("x2", at);
  }
}

class Instrument {
  constructor(root, noun, first, onmark) {
    this.noun = noun;
    this.first = first; // the place of the rate in a point
    this.rate = h("b", { class: "rate" }, "–");
    this.p50 = h("b", {}, "–");
    this.p99 = h("b", {}, "–");
    this.when = h("span", { class: "when quiet" });
    this.from = h("span");
    this.plots = [
      new Plot([{ kind: "line", value: (p) => p[first] }], (v) => `${rateText(v)}/s`, true),
      new Plot(
        [
          { kind: "line p99", value: (p) => p[first + 2] },
          { kind: "line p50", value: (p) => p[first + 1] },
        ],
        timeText,
        false,
      ),
    ];
    this.slider = h(
      "div",
      {
        class: "plots",
        role: "slider",
        tabindex: 0,
        "aria-label": `${noun} over the last minutes`,
        "aria-valuemin": 0,
      },
      this.plots[0].element,
      h(
        "div",
        { class: "legend" },
        h("span", { class: "key p50" }, "p50 ", this.p50),
        h("span", { class: "key p99" }, "p99 ", this.p99),
      ),
      this.plots[1].element,
      h("div", { class: "axis" }, this.from, h("span", {}, "now")),
    );
    root.append(h("p", { class: "reading" }, this.rate, h("span", {}, "/s"), this.when), this.slider);
    this.slider.addEventListener("pointermove", (e) => {
      const box = this.slider.getBoundingClientRect();
      onmark((e.clientX - box.left) / box.width);
    });
    this.slider.addEventListener("pointerleave", () => onmark(null));
    this.slider.addEventListener("blur", () => onmark(null));
    this.slider.addEventListener("keydown", (e) => {
      const step = {
        ArrowLeft: -1,
        ArrowDown: -1,
        ArrowRight: 1,
        ArrowUp: 1,
        Home: -Infinity,
        End: Infinity,
        Escape: 0,
      }[e.key];
      if (step === undefined) return;
      e.preventDefault();
      onmark(null, step);
    });
  }

  /** The values of one point, or of the latest. */
  read(p, marked) {
    const [rate, p50, p99] = p ? p.slice(this.first, this.first + 3) : [null, null, null];
    say(this.rate, rateText(rate));
    say(this.p50, timeText(p50));
    say(this.p99, timeText(p99));
    say(this.when, marked ? `at ${new Date(p[1]).toLocaleTimeString()}` : "");
    const time = p ? new Date(p[1]).toLocaleTimeString() : "";
    this.slider.setAttribute(
      "aria-valuetext",
      rate === null
        ? `${time}: not known`
        : `${time}: ${rateText(rate)} per second${p50 === null ? "" : `, p50 ${timeText(p50)}, p99 ${timeText(p99)}`}`,
    );
  }
}

export class Charts {
  constructor(writes, reads) {
    this.points = []; // number, time, then rate, p50, p99 of writes and of reads
    this.marked = null;
    const mark = (share, step) => this.mark(share, step);
    this.instruments = [new Instrument(writes, "Writes", 2, mark), new Instrument(reads, "Reads", 5, mark)];
  }

  clear() {
    this.points = [];
  }

  add(points, most) {
    this.points.push(...points);
    this.points.splice(0, Math.max(0, this.points.length - most));
    this.draw();
  }

  mark(share, step) {
    if (step === 0 || (share === null && step === undefined)) this.marked = null;
    else if (step !== undefined) {
      const at = this.marked === null ? this.points.length - 1 : this.points.findIndex((p) => p[0] === this.marked);
      this.marked = this.points[Math.min(this.points.length - 1, Math.max(0, at + step))]?.[0] ?? null;
    } else {
      const time = this.begin + share * this.span;
      const nearest = this.points.reduce(
        (a, b) => (Math.abs(b[1] - time) < Math.abs(a[1] - time) ? b : a),
        this.points[0],
      );
      this.marked = nearest?.[0] ?? null;
    }
    this.show();
  }

  draw() {
    if (this.points.length === 0) return;
    const end = this.points.at(-1)[1];
    const minutes = Math.min(10, Math.max(1, Math.ceil((end - this.points[0][1]) / minute)));
    this.span = minutes * minute;
    this.begin = end - this.span;
    this.x = (p) => ((p[1] - this.begin) / this.span) * width;
    for (const i of this.instruments) {
      say(i.from, `${minutes} min ago`);
      for (const plot of i.plots)
        plot.draw(
          this.points.filter((p) => p[1] >= this.begin),
          this.x,
        );
    }
    this.show();
  }

  show() {
    const marked = this.points.findIndex((p) => p[0] === this.marked);
    const p = marked < 0 ? this.points.at(-1) : this.points[marked];
    for (const i of this.instruments) {
      i.read(p, marked >= 0);
      i.slider.setAttribute("aria-valuemax", this.points.length - 1);
      i.slider.setAttribute("aria-valuenow", marked < 0 ? this.points.length - 1 : marked);
      for (const plot of i.plots) plot.mark(marked < 0 ? null : this.x(p));
    }
  }
}
