using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <param name="Watched">The <see cref="KeyReading.Version"/> that the key must have; null for any.</param>
internal readonly record struct UsedKey(EntryKey Key, string? Watched = null)
{
    public void WriteTo(RespWriter output)
    {
        output.Bulk(Key.Bucket);
        output.Bulk(Key.Name.Span);
        output.Bulk(Watched ?? "");
    }
}

/// <summary>One command, or a transaction on keys of one slot, with the settings of its connection.</summary>
/// <param name="Keys">Distinct. The requests name keys in the bucket of the first one.</param>
internal sealed record KeyOperation(UsedKey[] Keys, RequestOptions Options, RespVersion Resp, Request[] Requests)
{
    /// <summary>The name of its message between nodes.</summary>
    public const string MessageName = "operation.v1";

    public const int KeysMax = 32;

    private const int SettingParts = 6;
    private const int KeyParts = 3;

    // The kinds of operations in a message. Older releases take a pipelined command for a single one.
    private const int SingleKind = 0;
    private const int TransactionKind = 1;
    private const int PipelinedKind = 2;

    public EntryKey Key => Keys[0].Key;

    /// <summary>The reply is an array with the replies of the requests.</summary>
    public bool IsTransaction { get; init; }

    /// <summary>The client has earlier commands in flight. If this one is refused as busy, its node repeats it after them.</summary>
    public bool IsPipelined { get; init; }

    /// <summary>A long read runs in one step, because its pieces would need a majority.</summary>
    public bool RunsWhole { get; init; }

    public bool Writes { get; } = Array.Exists(Requests, static request => KeyCommand.ByName[request.Name].Writes);

    /// <summary>It replaces the value of its key without looking at it.</summary>
    public bool Overwrites => !IsTransaction && KeyCommand.ByName[Requests[0].Name].Overwrites(Requests[0]);

    /// <summary>It must not run on an event loop, where a read ends.</summary>
    public bool MayTakeLong => Requests is not [var only] || TakesLong(only);

    public static bool TakesLong(Request only) => only.Count >= 64
        || only.Name is "hrandfield" or "srandmember" or "zrandmember" or "hscan" or "sscan" or "zscan"
        || only is { Name: "pfadd" or "kv.store", Bytes: > 4 << 10 };

    /// <exception cref="RedisException">The message is not one of <see cref="Encode"/>.</exception>
    public static KeyOperation Decode(IReadOnlyList<Request> message)
    {
        (Request head, Request[] requests) = (message[0], [.. message.Skip(1)]);
        bool areKnown = Array.TrueForAll(requests, static one => KeyCommand.ByName.GetValueOrDefault(one.Name)?.Fits(one) is true);
        if (!areKnown || Math.DivRem(head.Count - SettingParts, KeyParts) is not ( > 0 and <= KeysMax and var count, 0))
            throw RedisException.OtherRelease;
        var keys = new UsedKey[count];
        for (int index = 0; index < count; index++)
            keys[index] = KeyAt(index == 0 ? 1 : SettingParts + (KeyParts * index));
        bool isTransaction = head.Integer(8) == TransactionKind;
        if ((count > 1 && keys.DistinctBy(static used => used.Key).Count() < count) || (!isTransaction && requests.Length != 1))
            throw RedisException.OtherRelease;
        var options = new RequestOptions(R: Optional(4), W: Optional(5), Mode: head.Integer(6) == 1 ? QuorumMode.Strict : null);
        return new(keys, options, new RespVersion(head.Integer(7) == 3), requests)
        {
            IsTransaction = isTransaction,
            IsPipelined = head.Integer(8) == PipelinedKind,
        };

        UsedKey KeyAt(int at) => new(new EntryKey(Text(at), head[at + 1]), head[at + 2].Length == 0 ? null : Text(at + 2));

        string Text(int index) => Encoding.Latin1.GetString(head[index]);

        int? Optional(int index) => head.Integer(index) == 0 ? null : int.CreateSaturating(head.Integer(index));
    }

    /// <summary>RESP arrays: one with the first key, the settings and the other keys, then the requests.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        var output = new RespWriter(capacity: 128 + Key.Name.Length + (Requests is [var only] ? (int)only.Bytes : 0));
        output.Header('*', SettingParts + (KeyParts * Keys.Length));
        output.Bulk(MessageName);
        Keys[0].WriteTo(output);
        output.Bulk(Options.R ?? 0);
        output.Bulk(Options.W ?? 0);
        output.Bulk(Options.Mode == QuorumMode.Strict ? 1 : 0);
        output.Bulk(Resp.Number);
        output.Bulk(IsTransaction ? TransactionKind : IsPipelined ? PipelinedKind : SingleKind);
        foreach (UsedKey other in Keys.AsSpan(1))
            other.WriteTo(output);
        foreach (Request request in Requests)
            output.Bulks(request.Parts);
        return output.Written;
    }

    /// <param name="readings">One for each key.</param>
    public Reply Apply(params ReadOnlySpan<KeyReading> readings)
    {
        for (int at = 0; at < Keys.Length; at++)
        {
            readings[at].State.Resp = Resp;
            if (Keys[at].Watched is { } watched && (readings[at].State.IsChanged || watched != readings[at].Version))
                return Resp.NullArray;
        }

        if (IsTransaction || Keys.Length > 1)
            return ApplyAll([.. readings]);
        return KeyCommand.ByName[Requests[0].Name].Apply(readings[0].State, Requests[0]);
    }

    private Reply ApplyAll(KeyReading[] readings)
    {
        Dictionary<EntryKey, KeyState> states = Keys.Zip(readings, static (used, reading) => (used.Key, reading.State)).ToDictionary();
        var before = states.Values.Select(static state => (state, state.Value, state.IsChanged)).ToList();
        long valueBytes = 0;
        try
        {
            IEnumerable<Reply> replies = Requests.Select(request => ApplyCommand(KeyCommand.ByName[request.Name], request));
            return IsTransaction ? readings[0].State.BoundedArray(replies) : replies.Single();
        }
        catch (RedisException tooLarge)
        {
            before.ForEach(static old => old.state.Undo(old.Value, old.IsChanged));
            return tooLarge.Reply;
        }

        Reply ApplyCommand(KeyCommand command, Request request) => command.Run is null || command.HasOneKey(request)
            ? ApplyPart(command, request)
            : command.Combine([.. command.Split(request).Select(part => ApplyPart(command, part).UnlessError())]);

        // Each command goes through its whole values.
        Reply ApplyPart(KeyCommand command, Request request)
        {
            KeyState[] used = [.. command.KeysOf(request).Select(StateOf)];
            long bytesBefore = SizeOf(used);
            Reply reply = command.Apply(StateOf, request);
            return (valueBytes += Math.Max(bytesBefore, SizeOf(used))) <= 4 * used[0].ReplyBytesMax || !IsTransaction
                ? reply
                : throw new RedisException("ERR the transaction has too many commands for a value of this size, so nothing was changed");
        }

        KeyState StateOf(byte[] name) => states.GetValueOrDefault(Key with { Name = name }) ?? throw RedisException.OtherRelease;

        static long SizeOf(KeyState[] keys) => keys.Sum(static key => key.Value?.Size ?? 0);
    }
}
