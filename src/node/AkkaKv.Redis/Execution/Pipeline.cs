using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>Gathers consecutive commands on one key each, and gives them to the store as runs. They take effect in their order.</summary>
/// <param name="take">Gets the replies, in order.</param>
internal sealed class Pipeline(
    ICommandStore commands, OperationRunner runner, KeyStore store, RequestGate gate, Func<Reply, ValueTask> take)
{
    private const int CommandsMax = 128;
    private const int RunBytesMax = 256 << 10;

    private static readonly byte[] Exists = "exists"u8.ToArray();

    private readonly List<(Request Request, KeyCommand Command)> _added = [];
    private readonly ResponseLease _lease = gate.Responses.Open();
    private PipelinedCommand[] _run = [];
    private (string Bucket, RequestOptions Options, RespVersion Resp) _settings;

    public bool IsEmpty => _added.Count == 0;

    /// <returns>False when the earlier commands must finish first, or this one cannot be a part of a run.</returns>
    public bool TryAdd(Request request, KeyCommand command, string bucket, RequestOptions options, RespVersion resp)
    {
        if (IsEmpty && !StrongNames.IsStrong(bucket) && (command.Writes || commands.OrdersReads(bucket, options)))
            _settings = (bucket, options, resp);
        else if (_added.Count is 0 or CommandsMax || _settings != (bucket, options, resp))
            return false;
        _added.Add((request, command));
        return true;
    }

    /// <inheritdoc cref="TryAdd(Request, KeyCommand, string, RequestOptions, RespVersion)"/>
    public bool TryAdd(KeyOperation operation) =>
        KeyCommand.ByName[operation.Request.Name] is var command && command.HasOneKey(operation.Request)
        && TryAdd(operation.Request, command, operation.Key.Bucket, operation.Options, operation.Resp);

    /// <summary>Runs the commands that were added.</summary>
    [AsyncMethodBuilder(typeof(ReusingTaskBuilder))]
    public async ValueTask FinishAsync()
    {
        for (int next = 0, window = CommandsMax, places = 0; next < _added.Count;)
        {
            try
            {
                (places, int ended) = (Gather(next, window), 1);
                if (places > 0)
                    ended = await commands.RunAllAsync(_settings.Bucket, new(_run, 0, places), _settings.Resp.IsThree, _settings.Options);
                gate.Leave(places);
                (window, places) = (Math.Min(CommandsMax, 2 * (ended < places ? ended : window)), 0);
                Settle(next, ended);
                for (int at = 0; at < ended; at++, next++)
                    await (_run[at].Reply is { } reply ? take(new Reply(reply)) : RunAloneAsync(next, _run[at].ObjectBytes));
            }
            finally
            {
                gate.Leave(places);
                _lease.Dispose();
                Array.Clear(_run, 0, Math.Min(_run.Length, _added.Count));
            }
        }

        _added.Clear();
    }

    /// <returns>The commands of the next run, each with a place of the gate; 0 when the first must run alone.</returns>
    private int Gather(int first, int window)
    {
        if (_run.Length < _added.Count)
            _run = new PipelinedCommand[_added.Count];
        KvLimits limits = gate.Limits;
        (int count, long bytes, bool hasReads) = (0, 0, false);

        // Half of the places stay for other clients.
        int max = Math.Min(_added.Count - first, Math.Clamp((limits.RequestsInFlightMax / 2) - gate.Requests, 1, window));
        while (count < max && bytes < RunBytesMax)
        {
            (Request request, KeyCommand command) = _added[first + count];
            byte[] key = request[command.Keys.First];
            bool isLong = KeyOperation.TakesLong(request) || request.Bytes > WriteWindow.LargeBytes;
            if (key.Length > limits.KeyBytesMax || (command.Writes && (isLong || (hasReads && Reads(first, count, key)))))
                break;

            // A long read runs on this node. A short one before it waits for the writes that it must see.
            _run[count++] = isLong ? new(key, [Exists, key]) : new(key, request.Parts) { Parsed = request };
            (bytes, hasReads) = (isLong ? RunBytesMax : bytes + request.Bytes, hasReads || !command.Writes);
        }

        return gate.TryEnter(count) ? count : 0;
    }

    // A read may have to be repeated, so a later write of its key belongs to the next run.
    private bool Reads(int first, int count, byte[] key)
    {
        for (int at = 0; at < count; at++)
        {
            if (!_added[first + at].Command.Writes && key.AsSpan().SequenceEqual(_run[at].Key))
                return true;
        }

        return false;
    }

    // Leaves the final reply in each command, or none if it must run alone.
    private void Settle(int first, int count)
    {
        long held = 0;

        // No later command has overtaken these, so they can wait for a leader again.
        while (count > 0 && _run[count - 1].Error is { } last
            && commands.Repeats(last, tries: 1, _settings.Bucket, _settings.Options))
            count--;
        for (int at = 0; at < count; at++)
        {
            ref PipelinedCommand done = ref _run[at];
            (Request request, KeyCommand command) = _added[first + at];
            if (done.SiblingsReplaced > 0)
                store.CountReplaced(done.SiblingsReplaced);
            _lease.LeavesHalf = !command.Writes;
            if (done.Error is { } error)
                done.Reply = RedisException.Of(error).Reply.Bytes;
            else if (done.Parts != request.Parts)
                done.Reply = null;
            else if (done.Reply is { Length: > OperationRunner.UncountedReplyBytesMax and var bytes } && !_lease.TryHold(held += bytes))
                (done.Reply, held) = (command.Writes ? OperationRunner.ReplyLost.Bytes : default(ReadOnlyMemory<byte>?), held - bytes);
        }
    }

    private ValueTask RunAloneAsync(int index, long objectBytes)
    {
        (Request request, KeyCommand command) = _added[index];
        var key = new EntryKey(_settings.Bucket, request[command.Keys.First]);
        return runner.RunAloneAsync(new KeyOperation(key, _settings.Options, _settings.Resp, request) { ObjectBytes = objectBytes }, take);
    }
}
