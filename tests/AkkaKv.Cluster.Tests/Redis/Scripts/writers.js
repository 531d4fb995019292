const assert = require("node:assert/strict");
const { setImmediate } = require("node:timers/promises");
const IoRedis = require("ioredis");
const { createClient, createCluster } = require("redis");

const url = `redis://127.0.0.1:${process.argv[2]}`;
const isCluster = process.argv[3] === "cluster";

// Writes until the key "stop" exists, and then reads each key whose write was acknowledged.
async function write(name, client) {
    const acknowledged = [];
    for (let stops = false; !stops;) {
        try {
            const key = `${name}-${acknowledged.length}`;
            await client.set(key, key);
            acknowledged.push(key);
            await client.set(name, `${acknowledged.length}`);
            stops = await client.exists("stop");
        } catch (error) {
            // A cluster client also has a connection to the killed node.
            assert.ok(isCluster || /^(INDETERMINATE|TRYAGAIN) /.test(error.message), error);
            // Immediate failures must not starve the timers that refresh the slots.
            await setImmediate();
        }
    }
    assert.deepEqual(await Promise.all(acknowledged.map(key => client.get(key))), acknowledged);
}

const io = isCluster ? new IoRedis.Cluster([url], { slotsRefreshTimeout: 30000 }) : new IoRedis(url);
const node = isCluster ? createCluster({ rootNodes: [{ url }], topologyRefreshOnReconnectionAttemptStrategy: 500 }) : createClient({ url });
[io, node].forEach(client => client.on("error", error => assert.ok(isCluster, error)));
write("ioredis", io).then(() => io.disconnect());
node.connect().then(() => write("node-redis", node)).then(() => node.close());
