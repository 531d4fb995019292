using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Legacy;

/// <summary>An operation on its way to the node of its slot.</summary>
/// <param name="IsPipelined">The client has earlier commands in flight. If this one is refused as busy, its node repeats it later.</param>
internal sealed record RelayedOperation(KeyOperation Operation, bool IsPipelined)
{
    /// <summary>The name of its message between nodes.</summary>
    public const string MessageName = "operation.v1";

    private const int SettingParts = 6;
    private const int KeyParts = 3;

    // The kinds of operations in a message. Older releases take a pipelined command for a single one.
    private const int SingleKind = 0;
    private const int TransactionKind = 1;
    private const int PipelinedKind = 2;

    /// <exception cref="RedisException">The message is not one of <see cref="Encode"/>.</exception>
    public static RelayedOperation Decode(IReadOnlyList<Request> message)
    {
        (Request head, Request[] requests) = (message[0], [.. message.Skip(1)]);
        bool areKnown = Array.TrueForAll(requests, static one => KeyCommand.ByName.GetValueOrDefault(one.Name)?.Fits(one) is true);
        if (!areKnown || Math.DivRem(head.Count - SettingParts, KeyParts) is not ( > 0 and <= KeyOperation.KeysMax and var count, 0))
            throw RedisException.OtherRelease;
        var keys = new UsedKey[count];
        for (int index = 0; index < count; index++)
            keys[index] = KeyAt(index == 0 ? 1 : SettingParts + (KeyParts * index));
        bool isTransaction = head.Integer(8) == TransactionKind;
        if ((count > 1 && keys.DistinctBy(static used => used.Key).Count() < count) || (!isTransaction && requests.Length != 1))
            throw RedisException.OtherRelease;
        var options = new RequestOptions(R: Optional(4), W: Optional(5), Mode: head.Integer(6) == 1 ? QuorumMode.Strict : null);
        var operation = new KeyOperation(keys, options, new RespVersion(head.Integer(7) == 3), requests) { IsTransaction = isTransaction };
        return new(operation, IsPipelined: head.Integer(8) == PipelinedKind);

        UsedKey KeyAt(int at) => new(new EntryKey(Text(at), head[at + 1]), head[at + 2].Length == 0 ? null : Text(at + 2));

        string Text(int index) => Encoding.Latin1.GetString(head[index]);

        int? Optional(int index) => head.Integer(index) == 0 ? null : int.CreateSaturating(head.Integer(index));
    }

    /// <summary>RESP arrays: one with the first key, the settings and the other keys, then the requests.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        (UsedKey[] keys, RequestOptions options, RespVersion resp, Request[] requests) = Operation;
        var output = new RespWriter(capacity: 128 + Operation.Key.Name.Length + (requests is [var only] ? (int)only.Bytes : 0));
        output.Header('*', SettingParts + (KeyParts * keys.Length));
        output.Bulk(MessageName);
        keys[0].WriteTo(output);
        output.Bulk(options.R ?? 0);
        output.Bulk(options.W ?? 0);
        output.Bulk(options.Mode == QuorumMode.Strict ? 1 : 0);
        output.Bulk(resp.Number);
        output.Bulk(Operation.IsTransaction ? TransactionKind : IsPipelined ? PipelinedKind : SingleKind);
        foreach (UsedKey other in keys.AsSpan(1))
            other.WriteTo(output);
        foreach (Request request in requests)
            output.Bulks(request.Parts);
        return output.Written;
    }
}
