// Asks the console every two seconds, and gives each part of the page its share.
import { $, ask, grouped, h, say, spanText } from "./dom.js";
import { showMembers, showPut, showTroubles } from "./cluster.js";
import { showBusiest } from "./busiest.js";
import { Charts } from "./charts.js";
import { Keys } from "./keys.js";
import { showKeyspaces } from "./keyspaces.js";
import { showLinks } from "./links.js";
import { showList } from "./lists.js";
import { route, views } from "./route.js";

const charts = new Charts($("writes"), $("reads"));
const keys = new Keys();
let last = 0; // the number of the latest point that is here

function showState(c) {
  const state = $("state");
  const bad = c.troubles.find((t) => t.severity === "stops");
  const silent = c.members.filter((m) => m.role === "unreachable").length;
  let level = "good";
  let text = c.members.length === 1 ? "Serving" : `All ${c.members.length} members serve`;
  if (c.error) [level, text] = ["bad", `No member has told its status for ${spanText(c.seen_ms_ago / 1000)}`];
  else if (bad) [level, text] = ["bad", bad.title];
  else if (silent) [level, text] = ["warn", `${c.members.length - silent} of ${c.members.length} members serve`];
  else if (c.troubles.length) [level, text] = ["warn", c.troubles[0].title];
  state.dataset.level = level;
  say(state, text);
  document.title = `${level === "good" ? "" : "● "}${c.cluster} – quorumd`;
}

function showFacts(c) {
  const facts = [
    ["Leader", c.leader || "none"],
    ["Term", grouped(c.term)],
    ["Revision", grouped(c.revision)],
    ["Keys", grouped(c.keys)],
  ];
  if ($("facts").childElementCount !== facts.length)
    $("facts").replaceChildren(...facts.map(([name]) => h("div", {}, h("dt", {}, name), h("dd"))));
  facts.forEach(([, value], i) => say($("facts").children[i].lastChild, value));
}

function show(c) {
  document.body.classList.remove("lost");
  document.body.classList.toggle("stale", Boolean(c.error));
  say($("cluster"), c.cluster);
  $("mode").hidden = false;
  $("mode").title = c.write ? "" : "Start the console with --write to change keys and the leader.";
  say($("mode"), c.write ? "Changes allowed" : "Read only");
  $("mode").classList.toggle("write", c.write);
  showState(c);
  showFacts(c);
  showTroubles(c);
  showMembers(c);
  showPut(c);
  const restarted = c.points.length > 0 && c.points[0][0] <= last;
  if (restarted) charts.clear();
  charts.add(c.points, c.points_max, c.interval_ms);
  if (c.points.length > 0) last = c.points.at(-1)[0];
  keys.clusterSeen(c);
}

function showView() {
  const where = route();
  for (const view of views) {
    $(`view-${view}`).hidden = view !== where.view;
    $(`to-${view}`).setAttribute("aria-current", view === where.view ? "page" : "false");
  }
  if (where.view === "keys") keys.choose(where.chosen);
  return refreshView();
}

/** @returns {Promise<void> | void} */
function refreshView() {
  const where = route();
  if (where.view === "cluster") return showKeyspaces().then(showBusiest);
  return where.view === "links" ? showLinks() : showList(where);
}

function showLost() {
  document.body.classList.add("lost");
  $("state").dataset.level = "bad";
  say($("state"), "The console has ended. Start it again, and open the address that it prints.");
  document.title = "● quorumd console has ended";
}

async function look() {
  let pause = 2000;
  try {
    const c = await ask("cluster", { after: last });
    pause = c.interval_ms;
    show(c);
    if (!document.hidden) await refreshView();
  } catch (why) {
    if (why.gone || why.status === 403) showLost();
    else if (!why.status) throw why;
  } finally {
    setTimeout(look, pause);
  }
}

addEventListener("hashchange", async () => {
  await showView();
  const { view, chosen } = route();
  const below = matchMedia("(max-width: 60rem)").matches; // the list fills the screen
  if (below && (chosen.lease || chosen.user || chosen.role)) $(`${view}-details`)?.scrollIntoView({ block: "start" });
});
document.addEventListener("keydown", (e) => {
  if (e.key !== "/" || e.target.matches("input, textarea") || e.ctrlKey || e.metaKey) return;
  e.preventDefault();
  if (route().view !== "keys") {
    history.pushState(null, "", "#/keys");
    showView();
  }
  $("search").focus();
});
showView();
look();
