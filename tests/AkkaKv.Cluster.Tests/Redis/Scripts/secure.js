const assert = require("node:assert/strict");
const { readFileSync } = require("node:fs");
const { createClient } = require("redis");

async function main(port, authority, password) {
    const socket = { host: "localhost", port: Number(port), tls: true, ca: readFileSync(authority), reconnectStrategy: false };
    for (const RESP of [2, 3]) {
        const client = await createClient({ socket, RESP, username: "shop", password }).connect();
        assert.deepEqual(await client.multi().set("cart:node", "1").incr("cart:node").exec(), ["OK", 2]);
        await assert.rejects(client.strLen("other"), /NOPERM/);
        await client.close();
    }

    await assert.rejects(createClient({ socket, username: "shop", password: "wrong" }).on("error", () => {}).connect(), /WRONGPASS/);
}

main(...process.argv.slice(2));
