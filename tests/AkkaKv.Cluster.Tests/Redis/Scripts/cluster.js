const assert = require("node:assert/strict");
const { Cluster } = require("ioredis");
const { createCluster } = require("redis");

async function main(url) {
    const io = new Cluster([url], { slotsRefreshTimeout: 30000 });
    const node = await createCluster({ rootNodes: [{ url }] }).connect();
    assert.deepEqual(await io.multi().incr("{user}:a").incr("{user}:b").exec(), [[null, 1], [null, 1]]);
    assert.deepEqual(await node.mGet(["{user}:a", "{user}:b"]), ["1", "1"]);
    assert.deepEqual([io.nodes("master").length, node.masters.length], [3, 3]);
    io.disconnect();
    await node.close();
}

main(`redis://127.0.0.1:${process.argv[2]}`);
