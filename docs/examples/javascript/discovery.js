// node discovery.js ENDPOINTS ADDRESS: registers an instance of a service, and prints all instances after each change.
import { setTimeout as sleep } from "node:timers/promises";
import { Etcd3 } from "etcd3";

/**
 * Waits for a change below the prefix after that revision, for a second at most.
 * @param {Etcd3} db
 * @param {string} prefix
 * @param {string} revision
 */
async function changed(db, prefix, revision) {
  const watcher = db.watch().prefix(prefix).startRevision(String(BigInt(revision) + 1n)).watcher();
  await Promise.race([sleep(1000), new Promise((done) => watcher.on("data", done).on("error", done))]);
  watcher.cancel().catch(() => {});
}

/**
 * @param {Etcd3} db
 * @param {string} address
 */
async function register(db, address) {
  const lease = db.lease(5, { autoKeepAlive: false }); // the key goes five seconds after this program
  await lease.put(`services/web/${address}`).value(address);
  for (let shown = ""; ; await lease.keepaliveOnce()) {
    const found = await db.getAll().prefix("services/web/").exec();
    const instances = found.kvs.map((pair) => String(pair.value)).join(" ");
    if (instances !== shown) console.log((shown = instances));
    await changed(db, "services/web/", found.header.revision);
  }
}

for (;;) {
  const db = new Etcd3({
    hosts: process.argv[2].split(",").sort(() => Math.random() - 0.5),
    defaultCallOptions: (call) => (call.isStream ? {} : { deadline: Date.now() + 5000 }),
  });
  try {
    await register(db, process.argv[3]);
  } catch (why) {
    console.error(String(why));
    await sleep(200);
  } finally {
    db.close();
  }
}
