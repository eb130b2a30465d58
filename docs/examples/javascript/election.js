// node election.js ENDPOINTS NAME: one of the programs that run leads.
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
 * Waits until its key is the oldest in the queue. Returns that key and the fencing token.
 * @param {Etcd3} db
 * @param {string} queue
 * @param {import("etcd3").Lease} lease
 * @param {string} value
 */
async function acquire(db, queue, lease, value) {
  const key = queue + BigInt(await lease.grant()).toString(16);
  const fence = (await lease.put(key).value(value)).header.revision;
  for (;;) {
    const waiting = await db.getAll().prefix(queue).sort("Create", "Ascend").limit(1).exec();
    await lease.keepaliveOnce(); // fails if the lease has ended
    if (waiting.kvs[0]?.create_revision === fence) return { key, fence };
    await changed(db, queue, waiting.header.revision);
  }
}

/**
 * @param {Etcd3} db
 * @param {string} name
 */
async function campaign(db, name) {
  const lease = db.lease(5, { autoKeepAlive: false });
  await acquire(db, "elections/web/", lease, name);
  let renewed = performance.now(); // the lease's time counts from the request, however late the answer comes
  await lease.keepaliveOnce({ deadline: Date.now() + 1000 });
  console.log(name, "leads");
  while (!lease.revoked() && performance.now() - renewed < 3500) {
    await sleep(300); // a leader does its work here, and writes under a condition as lock.js does
    const asked = performance.now();
    await lease.keepaliveOnce({ deadline: Date.now() + 1000 }).then(() => (renewed = asked), console.error);
  }
  console.log(name, "no longer leads");
}

for (;;) {
  const db = new Etcd3({
    hosts: process.argv[2].split(",").sort(() => Math.random() - 0.5),
    defaultCallOptions: (call) => (call.isStream ? {} : { deadline: Date.now() + 5000 }),
  });
  try {
    await campaign(db, process.argv[3]);
  } catch (why) {
    console.error(String(why));
    await sleep(200);
  } finally {
    db.close();
  }
}
