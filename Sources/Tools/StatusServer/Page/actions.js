
// Asks for a confirmation and the token before a button's action is sent. The token is stored nowhere: it stays in its field
// until the page is left.

const confirmation = document.createElement("dialog");
confirmation.id = "confirmation";
confirmation.setAttribute("aria-labelledby", "action-title");
confirmation.innerHTML = `<form><h2 id="action-title"></h2><p id="action-effect"></p>
<label>Action token <input id="action-token" type="password" required pattern="\\s*[!-~]+\\s*"></label>
<p id="action-result" role="status"></p>
<div><button type="button" id="action-close"></button> <button id="action-confirm">Confirm</button></div></form>`;
const field = (name) => confirmation.querySelector(`#action-${name}`);
// Fixed at the click: an update of the page may give the button another meaning while the dialog is open.
let confirmedPath;

function tell(text, tone = "") {
  field("result").textContent = text;
  field("result").dataset.tone = tone;
}

function askToConfirm(button) {
  const { action, effect, ...parameters } = button.dataset;
  confirmedPath = `api/v1/actions/${action}?${new URLSearchParams(parameters)}`;
  field("title").textContent = `${button.textContent}?`;
  field("effect").textContent = effect;
  field("close").textContent = "Cancel";
  field("confirm").hidden = false;
  tell("");
  document.querySelector("main").append(confirmation);
  confirmation.showModal();
}

function tellOutcome(outcome) {
  const reservations = [];
  if (outcome.stillHeld?.length) reservations.push(`${outcome.node} still serves ${outcome.stillHeld.join(", ")}.`);
  if (outcome.stateProblem) reservations.push(`A restart may forget it: ${outcome.stateProblem}.`);
  tell(["Done.", ...reservations].join(" "), reservations.length ? "warning" : "good");
}

async function send() {
  // A page that was opened as user:password@host passes that on to relative addresses, which fetch() refuses.
  const address = new URL(confirmedPath, location.origin + location.pathname);
  const headers = { "Baton-Action-Token": field("token").value.trim() };
  const response = await fetch(address, { method: "POST", headers });
  const answer = await response.json();
  if (response.ok) tellOutcome(answer);
  else tell([answer.message, answer.hint].filter(Boolean).join("; "), "bad");
  if (response.status === 403) field("token").value = "";
  if (response.ok || response.status === 504) {
    field("confirm").hidden = true;
    field("close").textContent = "Close";
  }
}

confirmation.addEventListener("submit", async (event) => {
  event.preventDefault();
  if (field("confirm").hidden) return;
  field("confirm").disabled = field("close").disabled = true;
  tell("In progress…");
  await send().catch(() => tell("No response from baton-web. Check the status before you try again.", "bad"));
  field("confirm").disabled = field("close").disabled = false;
  field(field("token").value ? "close" : "token").focus();
});
field("close").addEventListener("click", () => confirmation.close());
document.addEventListener("click", (event) => {
  const button = event.target.closest("#actions button");
  // One at a time, or the answer to one action would be shown for the next.
  if (button && !field("confirm").disabled) askToConfirm(button);
});
