const assert = require("node:assert/strict");
const IoRedis = require("ioredis");
const { createClient } = require("redis");

async function main(url) {
    const io = new IoRedis(url);
    const node = await createClient({ url }).connect();
    await io.del("user", "count");
    assert.equal(await io.hset("user", { name: "Ada", town: "London" }), 2);
    assert.deepEqual({ ...await node.hGetAll("user") }, { name: "Ada", town: "London" });
    assert.deepEqual(await node.multi().incr("count").incr("count").exec(), [1, 2]);
    assert.deepEqual(await io.mget("count", "absent"), ["2", null]);
    await io.quit();
    await node.close();
}

main(`redis://127.0.0.1:${process.argv[2]}/2`);
