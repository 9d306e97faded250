// A client for a node's --api, with a view and a safe update. It needs Node.js 26 and nothing else.
// Values are text. examples/flag-service/README.md explains it.
import { randomUUID } from "node:crypto";
import { EventEmitter, once } from "node:events";
import http from "node:http";
import https from "node:https";
import { text as read } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";

const RETRY_MS = 200;
const SILENCE_MS = 45_000; // A view has a line at least every 15 s.

const texts = (line) => line.values.map((one) => one.data ?? Buffer.from(one.data_base64, "base64").toString());

// 0: the value does not expire.
const ttls = (line) => line.values.map((one) => one.ttl_ms ?? 0);

// An answer without Gossip-Exit comes from a proxy.
const refusal = (answer, text) =>
  new Error("gossip-exit" in answer.headers ? `the node refused: ${text.trim()}` : `a proxy answered ${answer.statusCode}`);

// A connection counts as dead after silenceMs without a byte.
export function connect(url, token, { silenceMs = SILENCE_MS } = {}) {
  if (!/^\s*[!-~]+\s*$/.test(token ?? "")) throw new Error("the token must be one word of ASCII");
  token = token.trim();

  // This speaks HTTP/1.1. fetch() would speak HTTP/2, and send each retry into the connection that has died.
  const send = (method, path, query, signal, body) => new Promise((resolve, reject) => {
    // With full=1, an author has the same name in every answer.
    const target = new URL(`${url.replace(/\/$/, "")}/v1/${path}?${new URLSearchParams({ ...query, full: 1 })}`);
    const options = { method, signal, timeout: silenceMs, headers: { Authorization: `Bearer ${token}` } };
    const request = (target.protocol === "https:" ? https : http).request(target, options);
    let open = request; // Once the answer has begun, its reader must get the error.
    request.on("response", (answer) => resolve(open = answer)).on("error", reject);
    request.on("timeout", () => open.destroy(new Error("the node is silent"))).end(body);
  });

  // Repeats a request while the node is away. That is safe for a read, and for a write with `once`.
  async function ask(method, query, signal, body) {
    for (; ; await pause(RETRY_MS, null, { signal })) {
      let answer, text;
      try {
        answer = await send(method, "value", query, signal, body);
        text = await read(answer);
      } catch {
        continue;
      }
      if (answer.statusCode === 200) return JSON.parse(text);
      if (answer.statusCode === 412 && "gossip-exit" in answer.headers) return null;
      if (![500, 502, 503, 504].includes(answer.statusCode)) throw refusal(answer, text);
    }
  }

  // Writes change(values), and calls it again if the key has changed meanwhile. values has several
  // entries, the newest first, if nodes wrote at the same time. Returns the name of the write.
  // If all values have a ttl, the new one gets the longest. change() gets those too, in ms.
  // If signal ends the call, the value may have been written.
  async function update(key, change, signal = AbortSignal.timeout(60_000)) {
    for (; ; await pause(Math.random() * 20, null, { signal })) {
      const found = await ask("GET", { key, complete: 1 }, signal);
      const terms = { key, context: found.context, if: "unchanged", once: randomUUID() };
      if (found.count > 0 && !ttls(found).includes(0)) terms.ttl_ms = Math.max(...ttls(found));
      const written = await ask("PUT", terms, signal, String(await change(texts(found), ttls(found))));
      if (written) return written.dot;
    }
  }

  // A copy of the values under a prefix. It keeps them while the node is away, and then goes on.
  function view(prefix, onError = console.error) {
    const values = new Map(), news = new EventEmitter().setMaxListeners(0);
    let cursor = "", clock = null, hasTold = false;

    async function follow() {
      const answer = await send("GET", "view", { prefix, after: cursor, clock: 1 });
      if (answer.statusCode !== 200) throw refusal(answer, await read(answer));
      let rest = "", round = [];
      for await (const text of answer.setEncoding("utf8")) {
        const lines = (rest + text).split("\n");
        rest = lines.pop();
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
        await follow().catch((error) => hasTold || onError(error));
        hasTold = true;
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
