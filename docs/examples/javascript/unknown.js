// node unknown.js ENDPOINTS NAME TIMES: adds 1 to the key `counter` exactly that often, even if answers are lost.
import { setTimeout as sleep } from "node:timers/promises";
import { Etcd3 } from "etcd3";

/**
 * After an error, the receipt shows whether the write took effect.
 * @param {Etcd3} db
 * @param {string} receipt
 * @param {number} times
 */
async function add(db, receipt, times) {
  for (;;) {
    const read = await db.if(receipt, "Version", ">", -1).then(db.get("counter"), db.get(receipt)).commit();
    const [counter, receipts] = read.responses.map((r) => r.response_range.kvs.at(0));
    const done = Number(receipts?.value ?? 0);
    console.log(done);
    if (done >= times) return;
    await db
      .if("counter", "Mod", "==", counter?.mod_revision ?? 0)
      .then(db.put("counter").value(Number(counter?.value ?? 0) + 1), db.put(receipt).value(done + 1))
      .commit();
  }
}

for (;;) {
  const db = new Etcd3({
    hosts: process.argv[2].split(",").sort(() => Math.random() - 0.5),
    defaultCallOptions: (call) => (call.isStream ? {} : { deadline: Date.now() + 5000 }),
  });
  try {
    await add(db, `receipts/${process.argv[3]}`, Number(process.argv[4]));
    break;
  } catch (why) {
    console.error(String(why));
    await sleep(200);
  } finally {
    db.close();
  }
}
