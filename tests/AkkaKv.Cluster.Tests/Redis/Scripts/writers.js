const assert = require("node:assert/strict");
const IoRedis = require("ioredis");
const { createClient } = require("redis");

// Writes until the key "stop" exists, and then reads each key whose write was acknowledged.
async function write(name, client) {
    const acknowledged = [];
    for (let number = 0, stops = false; !stops; number++) {
        try {
            const key = `${name}-${number}`;
            await client.set(key, key);
            acknowledged.push(key);
            await client.set(name, `${number}`);
            stops = await client.exists("stop");
        } catch (error) {
            assert.match(error.message, /^(INDETERMINATE|TRYAGAIN) /);
        }
    }
    assert.deepEqual(await Promise.all(acknowledged.map(key => client.get(key))), acknowledged);
    await client.quit();
}

const url = `redis://127.0.0.1:${process.argv[2]}`;
write("ioredis", new IoRedis(url));
createClient({ url }).connect().then(client => write("node-redis", client));
