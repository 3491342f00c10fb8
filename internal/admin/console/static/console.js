// Pages work without this script. It refreshes live pages, handles the arrow keys, copies commands and highlights JSON.
"use strict";

const typing = (e) => e.target.closest("input, textarea, select") !== null;

document.addEventListener("keydown", (e) => {
  if (e.ctrlKey || e.metaKey || e.altKey || typing(e)) return;
  if (e.key === "/") {
    const find = document.querySelector("header .find input");
    if (find) {
      e.preventDefault();
      find.focus();
    }
    return;
  }
  const bar = e.target.closest(".line svg a");
  if (bar && (e.key === "ArrowLeft" || e.key === "ArrowRight")) {
    const next = e.key === "ArrowLeft" ? bar.previousElementSibling : bar.nextElementSibling;
    if (next) next.focus();
    return;
  }
  if (e.key !== "ArrowDown" && e.key !== "ArrowUp") return;
  const links = [...document.querySelectorAll("table.walk tbody tr")].map((row) => row.querySelector("a")).filter((a) => a);
  const at = links.indexOf(document.activeElement);
  const next = links[at < 0 ? 0 : at + (e.key === "ArrowDown" ? 1 : -1)];
  if (next && (at >= 0 || e.key === "ArrowDown")) {
    e.preventDefault();
    next.focus();
  }
});

function addCopyButtons(root) {
  if (!navigator.clipboard) return;
  for (const command of root.querySelectorAll("code.command")) {
    const copy = document.createElement("button");
    copy.textContent = "Copy";
    copy.addEventListener("click", async () => {
      await navigator.clipboard.writeText(command.textContent);
      copy.textContent = "Copied";
    });
    command.after(copy);
  }
}

// A string, which a clipped value may leave open, with the colon that makes it a key; a number; a literal.
const jsonToken = /("(?:[^"\\]|\\.)*"?)(\s*:)?|(-?\d[\d.eE+-]*)|\b(?:true|false|null)\b/g;
const highlightMax = 256 * 1024; // characters of one value

// highlight colors JSON. It creates only text nodes and spans, and never parses a number, so the text stays the same.
function highlight(root) {
  for (const element of root.querySelectorAll(".json")) {
    const text = element.textContent;
    if (text.length > highlightMax) continue;
    const parts = document.createDocumentFragment();
    let end = 0;
    for (const match of text.matchAll(jsonToken)) {
      const [token, string, colon, number] = match;
      const span = document.createElement("span");
      span.className = colon ? "json-key" : string ? "json-string" : number ? "json-number" : "json-literal";
      span.textContent = string ?? token;
      parts.append(text.slice(end, match.index), span);
      end = match.index + span.textContent.length;
    }
    element.replaceChildren(parts, text.slice(end));
  }
}

addCopyButtons(document);
highlight(document);

let seen = new Date();

// old shows since when the server has been unreachable, because the page may be outdated.
function old(main) {
  let note = document.getElementById("old");
  if (!note) {
    note = document.createElement("p");
    note.id = "old";
    note.className = "wrong";
    note.setAttribute("role", "alert");
    note.textContent = `Refresh failed. The data below is from ${seen.toISOString().slice(11, 19)} UTC.`;
    main.prepend(note);
    document.title = "(!) " + document.title;
  }
}

// renew fetches the page again and replaces its content, unless the user is interacting with it.
async function renew(every) {
  const main = document.querySelector("main");
  const busy = main.contains(document.activeElement) &&
    !document.activeElement.matches(".command + button:not(:focus-visible)");
  if (!document.hidden && !busy && String(getSelection()) === "") {
    try {
      const answer = await fetch(location.href, { headers: { Accept: "text/html" } });
      if (answer.ok) {
        const page = new DOMParser().parseFromString(await answer.text(), "text/html");
        main.replaceChildren(...page.querySelector("main").childNodes);
        addCopyButtons(main);
        highlight(main);
        document.title = page.title;
        seen = new Date();
      } else {
        old(main);
      }
    } catch {
      old(main);
    }
  }
  setTimeout(renew, every, every);
}

const live = Number(document.body.dataset.live);
if (live) setTimeout(renew, live, live);
