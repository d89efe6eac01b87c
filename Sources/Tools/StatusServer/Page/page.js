"use strict";

// Puts fresh parts in the place of old ones, and says so when none come any more. What a reader has opened, marked or focused
// stays, because only what differs is changed.

const lost = document.getElementById("lost");
let heard = new Date();

function update(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (old.nodeName !== fresh.nodeName || old.id !== fresh.id) {
    old.replaceWith(fresh);
  } else if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== fresh.data) old.data = fresh.data;
  } else {
    for (const { name } of [...old.attributes]) {
      if (name !== "open" && !fresh.hasAttribute(name)) old.removeAttribute(name);
    }
    for (const { name, value } of fresh.attributes) {
      if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    }
    const before = [...old.childNodes];
    const after = [...fresh.childNodes];
    after.forEach((child, index) => (before[index] ? update(before[index], child) : old.append(child)));
    before.slice(after.length).forEach((child) => child.remove());
  }
}

function show(html) {
  const parts = document.createElement("template");
  parts.innerHTML = html;
  for (const part of [...parts.content.children]) {
    const old = document.getElementById(part.id);
    if (old) update(old, part);
    else document.querySelector("main").insertBefore(part, document.getElementById("events"));
  }
  document.title = document.getElementById("verdict").dataset.title;
}

function follow() {
  const source = new EventSource("live");
  source.onmessage = (event) => {
    heard = new Date();
    if (event.data) show(event.data);
  };
  // A browser tries again by itself, but not after an answer that says no.
  source.onerror = () => {
    if (source.readyState === EventSource.CLOSED) setTimeout(follow, 2000);
  };
}

setInterval(() => {
  const isLost = new Date() - heard > 6000;
  if (isLost && lost.hidden) {
    lost.textContent = `No connection to baton-web since ${heard.toLocaleTimeString()}. This page is out of date.`;
    document.title = "no connection";
  }
  lost.hidden = !isLost;
}, 1000);

follow();
