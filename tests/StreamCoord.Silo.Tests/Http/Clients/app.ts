// The app of docs/http.md with openapi-fetch. Its arguments are the silo's URL and the password of admin.
import createClient from "openapi-fetch";
import type { components, paths } from "./streamcoord.js";

const [baseUrl, password] = process.argv.slice(2);
const api = createClient<paths>({ baseUrl, headers: { Authorization: `Basic ${btoa(`admin:${password}`)}` } });
// A znode's body is the data itself, not JSON.
const raw = { bodySerializer: (data: unknown) => data };

async function ok<T>(call: Promise<{ data?: T; error?: { detail?: string } }>): Promise<T> {
  const { data, error } = await call;
  if (error) throw new Error(error.detail);
  return data as T;
}

const orders = { path: { topic: "orders" } };
await ok(api.POST("/v1/topics", { body: { name: "orders", partitions: 1 } }));
await ok(api.POST("/v1/topics/{topic}/records", { params: orders, body: { key: "ann", value: "tea" } }));
const records = [{ key: "bob", value: "milk" }, { key: "ann", value: "honey" }];
await ok(api.POST("/v1/topics/{topic}/records:batch", { params: orders, body: { records } }));

const worker = { path: { group: "billing", instance: "worker-1" } };
await ok(api.PUT("/v1/groups/{group}/consumers/{instance}", { params: worker, body: { topics: ["orders"] } }));
const polled = await ok(api.POST("/v1/groups/{group}/consumers/{instance}/poll", { params: { ...worker, query: { wait_ms: 30000 } } }));
console.log(polled.records.map((record) => `${record.key}=${record.value}`).join(" "));
await ok(api.POST("/v1/groups/{group}/consumers/{instance}/commit", { params: worker, body: { receipt: polled.receipt } }));

// @ts-expect-error The compiler finds this mistake before the silo does.
const misspelt: components["schemas"]["RecordToProduce"] = { vaule: "tea" };
const mistake = await api.POST("/v1/topics/{topic}/records", { params: orders, body: misspelt });
console.log(mistake.error?.detail?.match(/'(\w+)' (is unknown)/)?.slice(1).join(" "));

const color = { path: { path: "shop/color" } };
await ok(api.POST("/v1/znodes/{path}", { params: { path: { path: "shop" } } }));
await ok(api.POST("/v1/znodes/{path}", { params: color, body: "blue", ...raw }));
const watch = await ok(api.GET("/v1/znodes/{path}", { params: { ...color, query: { view: "watch" } }, parseAs: "stream" }));
await ok(api.PUT("/v1/znodes/{path}", { params: { ...color, header: { "If-Match": '"0"' } }, body: "green", ...raw }));
let events = "";
for await (const text of watch!.pipeThrough(new TextDecoderStream())) {
  if (/event: \w+\n/.test((events += text))) break;
}
console.log((await ok(api.GET("/v1/znodes/{path}", { params: color }))).text, events.match(/event: (\w+)/)?.[1]);

async function contend() {
  const session = await ok(api.POST("/v1/sessions", { body: { timeout_ms: 30000 } }));
  const params = { path: { path: "shop/checkout" }, query: { session: session.id }, header: { "X-Session-Password": session.password } };
  return api.POST("/v1/locks/{path}", { params });
}
const held = await ok(contend());
console.log(held.fencing_token > 0 ? "held" : "no token", (await contend()).error?.status);
