// A client for a node's --api, with a view and a safe update. It needs Node.js 26 and nothing else.
// Values are text. docs/how-to/flag-service.md explains it.
import { randomUUID } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";

const RETRY_MS = 200;
const SILENCE_MS = 45_000; // A view has a line at least every 15 s.

const texts = (line) => line.values.map((one) => one.data ?? Buffer.from(one.data_base64, "base64").toString());

// An answer without Gossip-Exit comes from a proxy.
const refusal = (answer, text) =>
  new Error(answer.headers.has("Gossip-Exit") ? `the node refused: ${text.trim()}` : `a proxy answered ${answer.status}`);

export function connect(url, token) {
  // fetch() would quote a malformed token in its error.
  if (!/^\s*[!-~]+\s*$/.test(token ?? "")) throw new Error("the token must be one word of ASCII");
  token = token.trim();

  // With full=1, an author has the same name in every answer.
  const send = (method, path, query, signal, body) =>
    fetch(`${url.replace(/\/$/, "")}/v1/${path}?${new URLSearchParams({ ...query, full: 1 })}`,
      { method, body, signal, headers: { Authorization: `Bearer ${token}` } });

  // Repeats a request while the node is away. That is safe for a read, and for a write with `once`.
  async function ask(method, query, signal, body) {
    for (; ; await pause(RETRY_MS, null, { signal })) {
      let answer, text;
      try {
        answer = await send(method, "value", query, signal, body);
        text = await answer.text();
      } catch {
        continue;
      }
      if (answer.status === 200) return JSON.parse(text);
      if (answer.status === 412 && answer.headers.has("Gossip-Exit")) return null;
      if (![500, 502, 503, 504].includes(answer.status)) throw refusal(answer, text);
    }
  }

  // Writes change(values), and calls it again if the key has changed meanwhile. values has several
  // entries, the newest first, if nodes wrote at the same time. Returns the name of the write.
  // If signal ends the call, the value may have been written.
  async function update(key, change, signal = AbortSignal.timeout(60_000)) {
    for (; ; await pause(Math.random() * 20, null, { signal })) {
      const read = await ask("GET", { key, complete: 1 }, signal);
      const terms = { key, context: read.context, if: "unchanged", once: randomUUID() };
      const written = await ask("PUT", terms, signal, await change(texts(read)));
      if (written) return written.dot;
    }
  }

  // A copy of the values under a prefix. It keeps them while the node is away, and then goes on.
  function view(prefix, onError = console.error) {
    const values = new Map(), news = new EventEmitter().setMaxListeners(0);
    let cursor = "", clock = null, hasTold = false;

    async function follow(signal, watchdog) {
      const answer = await send("GET", "view", { prefix, after: cursor, clock: 1, complete: 1 }, signal);
      if (!answer.ok) throw refusal(answer, await answer.text());
      let rest = "", round = [];
      for await (const text of answer.body.pipeThrough(new TextDecoderStream())) {
        const lines = (rest + text).split("\n");
        rest = lines.pop();
        watchdog.refresh();
        for (const line of lines.map((one) => JSON.parse(one))) {
          round.push(line);
          if (!line.current) continue; // Only at this line is the copy what the node held at one moment.
          for (const one of round.splice(0)) {
            if (one.reset) values.clear();
            else if (one.count > 0) values.set(one.key, texts(one));
            else if (one.key) values.delete(one.key);
          }
          [cursor, clock, hasTold] = [line.current, line.clock, false];
          news.emit("current");
        }
      }
      throw new Error("the node has ended");
    }

    (async () => {
      for (; ; await pause(RETRY_MS)) {
        const silence = new AbortController(), watchdog = setTimeout(() => silence.abort(), SILENCE_MS);
        await follow(silence.signal, watchdog).catch((error) => hasTold || onError(error));
        hasTold = true;
        clearTimeout(watchdog);
      }
    })();

    // Waits until the copy has the write of that name, or without one, until it is filled.
    async function has(dot, signal = AbortSignal.timeout(60_000)) {
      const [author, number] = dot?.split(":") ?? [];
      while (!clock || (dot && !(clock[author] >= Number(number)))) await once(news, "current", { signal });
    }
    return { values, has };
  }
  return { update, view };
}
