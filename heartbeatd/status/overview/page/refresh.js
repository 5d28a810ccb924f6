// The page is fetched and not reloaded, so that it survives an outage of its server and can say that it is stale.
"use strict";
const period = 1000 * document.body.dataset.renewed;
const stamp = () => Number(document.querySelector("main").dataset.time);
const isFile = location.protocol === "file:";
let title = document.title;
let made = isFile ? stamp() : Date.now(); // The data was current at this time, by the browser's clock.

function showAge() {
  const age = Date.now() - made, stale = age > 2 * period + 4000, s = Math.round(age / 1000);
  document.body.classList.toggle("stale", stale);
  document.title = stale ? "STALE: " + title : title;
  document.getElementById("age").textContent = s < 120 ? s + " s" : s < 7200 ? Math.round(s / 60) + " min" : Math.round(s / 3600) + " h";
}

async function refresh() {
  try {
    const answer = await fetch(location.origin + location.pathname + location.search, { cache: "no-store", signal: AbortSignal.timeout(5000) });
    const next = new DOMParser().parseFromString(await answer.text(), "text/html");
    const time = next.querySelector("main[data-time]").dataset.time;
    // Parts that have not changed stay, so that a selected command can be copied.
    for (const part of next.querySelectorAll("main [id]")) {
      const old = document.getElementById(part.id);
      if (!old.isEqualNode(part)) old.replaceWith(part);
    }
    // The age is measured by the server's clock, because the browser's may be wrong.
    const born = Date.now() - Math.max(0, Date.parse(answer.headers.get("Date")) - time || 0);
    made = Number(time) === stamp() ? Math.min(made, born) : born;
    document.querySelector("main").dataset.time = time;
    title = next.title;
  } catch {
    // The data grows older, and showAge says so.
  }
  showAge();
  setTimeout(refresh, period);
}

showAge();
setInterval(showAge, 1000);
document.addEventListener("visibilitychange", showAge);
if (isFile) setTimeout(() => location.reload(), period);
else refresh();
