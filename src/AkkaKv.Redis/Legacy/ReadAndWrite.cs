using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Legacy;

/// <summary>Reads the keys of an operation, runs it on this node, and writes each changed key. The caller keeps others away.</summary>
internal sealed class ReadAndWrite(KeyStore store, KeyWriter writer, RequestGate gate)
{
    // A large value takes three times its size while it is read.
    private const int ConcurrentReadsMax = 4;

    /// <param name="check">Is called before each step. It throws to end the operation.</param>
    public async ValueTask<Reply> RunAsync(KeyOperation operation, Action check)
    {
        (UsedKey[] keys, RequestOptions options, _, _) = operation;
        if (!gate.TryEnterKeys(keys.Length, out int places))
            throw RedisException.Of(gate.TooManyRequests());
        ResponseLease[] leases = [.. keys.Select(_ => gate.Responses.Open())];
        try
        {
            var readings = new List<KeyReading>();
            foreach ((UsedKey Used, ResponseLease Lease)[] some in keys.Zip(leases).Chunk(ConcurrentReadsMax))
            {
                check();
                readings.AddRange(await Task.WhenAll(some.Select(one => store.ReadAsync(one.Used.Key, options, one.Lease).AsTask())));
            }

            await Task.Yield();
            Reply reply = operation.ApplyAtSlot([.. readings]);
            if (!readings.Zip(leases).All(static one => one.Second.TryHold(one.First.State.Value?.Size ?? 0)))
                throw RedisException.Of(gate.Responses.Busy());
            check();
            if (Array.Exists(keys, static used => StrongNames.IsStrong(used.Key.Bucket)))
                await writer.CommitAsync(keys, readings);
            else
                await writer.WriteAllAsync(operation, readings);
            return reply;
        }
        finally
        {
            Array.ForEach(leases, static lease => lease.Dispose());
            gate.Leave(places);
        }
    }
}
