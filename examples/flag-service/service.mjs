// Feature flags: which users have a feature? See README.md.
//     GOSSIP_API_TOKEN=... node service.mjs NODE_URL PORT
//     GET /FLAG           answers from memory, also while the node is away
//     PUT /FLAG/USER      switches the flag on for a user; DELETE switches it off
import { createServer } from "node:http";
import { connect } from "./client.mjs";

const [url, port] = process.argv.slice(2);
if (!port || !process.env.GOSSIP_API_TOKEN) {
  console.error("usage: GOSSIP_API_TOKEN=... node service.mjs NODE_URL PORT");
  process.exit(2);
}
const node = connect(url, process.env.GOSSIP_API_TOKEN);
const flags = node.view("flag/", (error) => console.error(`the view waits for the node: ${error.message}`));

function parse(value) {
  try {
    const { users, changes } = JSON.parse(value);
    if (Array.isArray(users) && Number.isInteger(changes)) return { users, changes };
  } catch {}
  throw new Error("another program has written this flag; delete its key, or use another name");
}

// If two nodes have changed a flag at the same time, a user keeps it if either version says so.
function merge(values = []) {
  const all = values.map(parse);
  return { users: [...new Set(all.flatMap((one) => one.users))].sort(),
           changes: Math.max(0, ...all.map((one) => one.changes)) };
}

async function serve(request) {
  const [path] = request.url.split("?"); // A query is no part of a name.
  const [name, user, ...more] = path.split("/").slice(1).map(decodeURIComponent);
  if (!name || more.length > 0 || !(user ? ["PUT", "DELETE"] : ["GET"]).includes(request.method))
    return [400, { error: "ask GET /FLAG, PUT /FLAG/USER or DELETE /FLAG/USER" }];
  if (user) {
    const dot = await node.update(`flag/${name}`, (values) => {
      const { users, changes } = merge(values), others = users.filter((one) => one !== user);
      return JSON.stringify({ users: request.method === "PUT" ? [...others, user] : others, changes: changes + 1 });
    });
    await flags.has(dot); // From now on, every GET shows this write.
  }
  return [200, merge(flags.values.get(`flag/${name}`))];
}

await flags.has(null, new AbortController().signal); // Serve nothing before the flags are here.
const server = createServer(async (request, response) => {
  const [status, answer] = await serve(request).catch((error) => [503, { error: error.message }]);
  response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(answer) + "\n");
}).listen(port, "127.0.0.1", () => console.log(`serving on port ${server.address().port}`));
