// Uses a client that is generated from the description; tests/process/examples.py runs it. The
// compiler checks each path, argument and field here against the generated types.
import createClient from "openapi-fetch";
import type { paths } from "./gossip.mjs";

declare const process: { argv: string[]; env: Record<string, string> };

function expect<T>(found: T, wanted: T) {
  if (JSON.stringify(found) !== JSON.stringify(wanted))
    throw new Error(`${JSON.stringify(found)} is not ${JSON.stringify(wanted)}`);
}

const node = createClient<paths>({
  baseUrl: process.argv[2],
  headers: { Authorization: `Bearer ${process.env.GOSSIP_API_TOKEN}` },
  bodySerializer: (body) => body, // A value is plain bytes, and no JSON.
});
const key = "flag/pay", month = 30 * 86_400_000;

const made = await node.PUT("/v1/value", { params: { query: { key, if: "absent", ttl_ms: month } }, body: "on" });
expect(made.data?.dot, "n1:1");
const read = await node.GET("/v1/value", { params: { query: { key } } });
expect([read.data?.values[0].data, read.data?.values[0].ttl_ms], ["on", month]);
expect(read.response.headers.get("Gossip-Complete"), "yes");
for (const status of [200, 412]) {
  const query = { key, if: "unchanged", context: read.data?.context } as const;
  expect((await node.PUT("/v1/value", { params: { query }, body: "off" })).response.status, status);
}

expect((await node.PUT("/v1/values.json", { body: "flag/a\t1\nflag/b\t2\n" })).data?.length, 2);
expect((await node.POST("/v1/values/get.json", { body: "flag/b\n" })).data?.[0].values[0].data, "2");
expect((await node.DELETE("/v1/value", { params: { query: { key: "flag/a" } } })).data?.dot, "n1:5");
const keys = await node.GET("/v1/keys.json", { params: { query: { prefix: "flag/" } } });
expect(keys.data?.map((one) => one.key), ["flag/b", key]);
const view = await node.GET("/v1/view", { params: { query: { prefix: "flag/", dump: true, clock: true } }, parseAs: "text" });
expect(JSON.parse(view.data!.trim().split("\n").at(-1)!).clock, { n1: 5 });
expect((await node.GET("/v1/status")).data?.disk?.limit, 10_000_000_000);

const refused = await node.PUT("/v1/value", { params: { query: { key: "price/pen" } }, body: "1" });
expect([refused.response.status, refused.error?.error.includes("prefixes")], [403, true]);
// @ts-expect-error: `if` does not take that word.
expect((await node.PUT("/v1/value", { params: { query: { key, if: "maybe" } }, body: "" })).response.status, 400);
