// For examples.py: the flag service's client reaches its node through a front that offers HTTP/2, and a
// firewall forgets all connections. Prints what the view shows after the next update, and its errors.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { request } from "node:http";
import { createSecureServer } from "node:http2";
import net from "node:net";
import { connect } from "../../examples/flag-service/client.mjs";

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server.address().port;
}

const tls = { key: readFileSync("key.pem"), cert: readFileSync("cert.pem"), allowHTTP1: true };
const front = await listen(createSecureServer(tls, (from, to) => {
  const options = { method: from.method, headers: { authorization: from.headers.authorization } };
  from.pipe(request(process.argv[2] + from.url, options, (answer) =>
    answer.pipe(to.writeHead(answer.statusCode, { "gossip-exit": answer.headers["gossip-exit"] }))));
}));
const flows = [];
const firewall = await listen(net.createServer((outer) => {
  const inner = net.connect(front, "127.0.0.1");
  outer.pipe(inner).pipe(outer);
  flows.push(outer.on("error", () => inner.destroy()), inner.on("error", () => outer.destroy()));
}));

const node = connect(`https://127.0.0.1:${firewall}`, process.env.GOSSIP_API_TOKEN, { silenceMs: 1000 });
const errors = new Set(), view = node.view("flag/", (error) => errors.add(error.message));
await view.has(await node.update("flag/pay", () => 1));
for (const end of flows) end.unpipe().pause();
await view.has(await node.update("flag/pay", ([value]) => Number(value) + 1));
console.log(...view.values.get("flag/pay"), ...errors);
process.exit(0);
