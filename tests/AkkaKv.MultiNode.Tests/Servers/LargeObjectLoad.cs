using System.Collections.Concurrent;
using System.Diagnostics;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.MultiNode.Tests.Servers;

/// <summary>
/// Writes objects of one to three values of 16 MiB, the largest that the settings allow, as fast as the servers take them, and reads each
/// with all replicas. Every object passes between the nodes at each write and each read.
/// </summary>
internal sealed class LargeObjectLoad(IReadOnlyList<NodeProcess> nodes)
{
    // An object of 48 MiB also holds the versions of its values.
    private const int ValueBytes = (16 << 20) - 1024;
    private const int SiblingsMax = 3;
    private const int Writers = 3;

    private readonly ConcurrentQueue<string> _failures = new();
    private long _writes;
    private long _reads;
    private long _bytes;
    private long _busy;

    public IReadOnlyCollection<string> Failures => _failures;

    /// <summary>Runs for the given time.</summary>
    /// <returns>What was transferred, in a sentence.</returns>
    public async Task<string> RunAsync(TimeSpan duration)
    {
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => Task.Run(() => WriteAsync(writer, watch, duration))));
        return $"{_writes} writes and {_reads} reads of objects of 16 to 48 MiB in {watch.Elapsed.TotalSeconds:0.0} s, "
            + $"{_bytes / (double)(1 << 20) / watch.Elapsed.TotalSeconds:0} MiB/s over HTTP; {_busy} requests refused as busy";
    }

    private async Task WriteAsync(int writer, Stopwatch watch, TimeSpan duration)
    {
        byte[] value = new byte[ValueBytes];
        new Random(writer).NextBytes(value);
        string path = KvHttp.PathOf("large", $"object {writer}");
        for (int number = 0; watch.Elapsed < duration; number++)
        {
            NodeProcess node = nodes[(writer + number) % nodes.Count];
            try
            {
                await WriteObjectAsync(node, path, value);
            }
            catch (HttpRequestException broken)
            {
                _failures.Enqueue($"{path} through {node.Name}: {broken.Message}");
            }
        }
    }

    // Values with the same context stay beside each other. Each goes through another node, because one node adds two at most.
    private async Task WriteObjectAsync(NodeProcess node, string path, byte[] value)
    {
        KvAnswer before = await node.Http.GetAsync($"{path}?r=3");
        // A refused read has no context, and writes without one would exceed the limit of siblings.
        if (!Count(before, ref _reads, node, path))
            return;
        for (int sibling = 0; sibling < SiblingsMax; sibling++)
        {
            value[sibling]++;
            KvAnswer put = await nodes[sibling].Http.PutAsync(path, value, "application/octet-stream", before.Context);
            if (Count(put, ref _writes, nodes[sibling], path))
                Interlocked.Add(ref _bytes, value.Length);
        }
    }

    private bool Count(KvAnswer answer, ref long done, NodeProcess node, string path)
    {
        if (answer.Status is 200 or 204 or 300 or 404)
        {
            Interlocked.Increment(ref done);
            Interlocked.Add(ref _bytes, answer.Body.Length);
            return true;
        }

        if (answer.Status is 429 or 503)
        {
            // A node or its replicas have as many bytes in memory as they may.
            Interlocked.Increment(ref _busy);
        }
        else
        {
            _failures.Enqueue($"{path} through {node.Name}: {answer.Status} {answer.Text[..Math.Min(answer.Text.Length, 300)]}");
        }

        return false;
    }
}
