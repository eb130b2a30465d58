// node settings.js ENDPOINTS: prints all keys below settings/, and again after each change.
import { setTimeout as sleep } from "node:timers/promises";
import { Etcd3 } from "etcd3";

/**
 * Fails when changes may have been missed, for example after a compaction.
 * @param {Etcd3} db
 */
async function follow(db) {
  const all = await db.getAll().prefix("settings/").exec();
  const settings = new Map(all.kvs.map((pair) => [String(pair.key), String(pair.value)]));
  const show = () => console.log([...settings].map(([key, value]) => `${key}=${value}`).sort().join(" "));
  show();
  const watcher = db.watch().prefix("settings/").startRevision(String(BigInt(all.header.revision) + 1n)).watcher();
  watcher.on("data", (news) => {
    for (const { type, kv } of news.events) {
      if (type === "Delete") settings.delete(String(kv.key));
      else settings.set(String(kv.key), String(kv.value));
    }
    show();
  });
  /** @type {NodeJS.Timeout | undefined} */
  let checks;
  try {
    await new Promise((_, fail) => {
      watcher.on("error", fail).on("disconnected", fail);
      // The watch of a member that is frozen or cut off stays silent. So compare with a linearizable read now and then.
      const check = async () => {
        const { kvs } = await db.getAll().prefix("settings/").exec();
        const same = kvs.length === settings.size && kvs.every((p) => settings.get(String(p.key)) === String(p.value));
        if (!same) throw new Error("the watch lags");
      };
      checks = setInterval(() => check().catch(fail), 5000);
    });
  } finally {
    clearInterval(checks);
    watcher.removeAllListeners("data").cancel().catch(() => {});
  }
}

for (;;) {
  const db = new Etcd3({
    hosts: process.argv[2].split(",").sort(() => Math.random() - 0.5),
    defaultCallOptions: (call) => (call.isStream ? {} : { deadline: Date.now() + 5000 }),
  });
  try {
    await follow(db);
  } catch (why) {
    console.error(String(why));
    await sleep(200);
  } finally {
    db.close();
  }
}
