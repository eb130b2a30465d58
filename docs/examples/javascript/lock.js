// node lock.js ENDPOINTS TIMES: takes a lock that often, and appends its fencing token to the key `fences` each time.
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

/** @param {Etcd3} db */
async function appendFence(db) {
  const lease = db.lease(5, { autoKeepAlive: false });
  try {
    const { key, fence } = await acquire(db, "locks/fences/", lease, "");
    const after = `${(await db.get("fences").string()) ?? ""}${fence} `;
    // This program may have stood still and lost the lock. Then the condition fails.
    const written = await db.if(key, "Create", "==", fence).then(db.put("fences").value(after)).commit();
    if (written.succeeded) console.log(fence);
    return written.succeeded;
  } finally {
    await lease.revoke().catch(() => {}); // it expires otherwise
  }
}

for (let left = Number(process.argv[3]); left > 0; ) {
  const db = new Etcd3({
    hosts: process.argv[2].split(",").sort(() => Math.random() - 0.5),
    defaultCallOptions: (call) => (call.isStream ? {} : { deadline: Date.now() + 5000 }),
  });
  try {
    while (left > 0) if (await appendFence(db)) left--;
  } catch (why) {
    console.error(String(why));
    await sleep(200);
  } finally {
    db.close();
  }
}
process.exit(); // streams of the client would keep the program alive
