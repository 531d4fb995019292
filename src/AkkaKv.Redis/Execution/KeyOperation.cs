using System.Text;
using AkkaKv.Api;
using AkkaKv.Redis.Protocol;
using AkkaKv.Redis.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>One command or one transaction on one key, with the settings of its connection.</summary>
internal sealed record KeyOperation(EntryKey Key, RequestOptions Options, RespVersion Resp, IReadOnlyList<Request> Requests)
{
    /// <summary>The name of its message between nodes.</summary>
    public const string MessageName = "operation.v1";

    /// <summary>The reply is an array with the replies of the requests.</summary>
    public bool IsTransaction { get; init; }

    /// <summary>The <see cref="KeyReading.Version"/> that the key must have; null for any.</summary>
    public string? Watched { get; init; }

    public bool Writes { get; } = Requests.Any(static request => KeyCommand.ByName[request.Name].Writes);

    /// <summary>It must not run on an event loop, where a read ends.</summary>
    public bool MayTakeLong => Requests is not [{ Count: < 64 }];

    /// <exception cref="RedisException">The message is not one of <see cref="Encode"/>.</exception>
    public static KeyOperation Decode(IReadOnlyList<Request> message)
    {
        (Request head, Request[] requests) = (message[0], [.. message.Skip(1)]);
        bool areKnown = requests.All(static request => KeyCommand.ByName.GetValueOrDefault(request.Name)?.Fits(request) is true);
        if (head.Count != 9 || requests.Length == 0 || !areKnown)
            throw new RedisException("ERR the owner of the key does not know this command. Run the same release on all nodes.");
        var options = new RequestOptions(R: Optional(4), W: Optional(5), Mode: head.Integer(6) == 1 ? QuorumMode.Strict : null);
        return new(new EntryKey(Encoding.Latin1.GetString(head[1]), head[2]), options, new RespVersion(head.Integer(7) == 3), requests)
        {
            Watched = head[3].Length == 0 ? null : Encoding.Latin1.GetString(head[3]),
            IsTransaction = head.Integer(8) == 1,
        };

        int? Optional(int index) => head.Integer(index) == 0 ? null : int.CreateSaturating(head.Integer(index));
    }

    /// <summary>RESP arrays: one with the key and the settings, then the requests.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        long[] numbers = [Options.R ?? 0, Options.W ?? 0, Options.Mode == QuorumMode.Strict ? 1 : 0, Resp.Number, IsTransaction ? 1 : 0];
        Reply head = Reply.Array(
            [MessageName, Key.Bucket, Reply.Bulk(Key.Name), Watched ?? "", .. numbers.Select(one => Reply.Bulk(Request.Digits(one)))]);
        return Reply.Join([head, .. Requests.Select(static request => Reply.Bulks(request.Parts))]).Bytes;
    }

    public Reply Apply(KeyReading reading)
    {
        KeyState key = reading.State;
        key.Resp = Resp;
        if (!IsTransaction)
            return KeyCommand.ByName[Requests[0].Name].Apply(key, Requests[0]);
        if (Watched is not null && (key.IsChanged || Watched != reading.Version))
            return Resp.NullArray;
        (StoredValue? before, bool wasChanged) = (key.Value, key.IsChanged);
        long valueBytes = 0;
        try
        {
            return key.BoundedArray(Requests.Select(ApplyNext));
        }
        catch (RedisException tooLarge)
        {
            key.Undo(before, wasChanged);
            return tooLarge.Reply;
        }

        // Each command goes through the whole value.
        Reply ApplyNext(Request request) => (valueBytes += key.Value?.Bytes.Length ?? 0) <= 4 * key.ReplyBytesMax
            ? KeyCommand.ByName[request.Name].Apply(key, request)
            : throw new RedisException("ERR the transaction has too many commands for a value of this size, so nothing was changed");
    }
}
