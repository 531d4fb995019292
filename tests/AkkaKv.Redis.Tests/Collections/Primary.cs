using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Tests.Structures;
using AkkaKv.Core.Versions;
using AkkaKv.Redis.Execution;
using AkkaKv.Redis.Legacy;
using AkkaKv.Serving.Legacy;

namespace AkkaKv.Redis.Tests.Collections;

/// <summary>Runs commands against a replica as the primary of a key does: one read, the commands, one write.</summary>
internal static class Primary
{
    /// <param name="commands">Separated by semicolons.</param>
    /// <param name="meanwhile">Runs between the read and the write.</param>
    /// <returns>The replies, with spaces for the ends of lines.</returns>
    /// <param name="skewMillis">How far the primary's clock is ahead of the owner's.</param>
    public static string Send(this Owner owner, string commands, Action? meanwhile = null, long skewMillis = 0)
    {
        var replica = new Replica(owner, skewMillis);
        var store = new KeyStore(replica, replica, budget: null!, replica);
        var key = EntryKey.FromText("db0", "k");
        KeyReading reading = store.ReadAsync(key, RequestOptions.Default, lease: null!).AsTask().Result;
        string replies = reading.State.Send(commands);
        meanwhile?.Invoke();
        if (reading.State.IsChanged)
            new KeyWriter(store, replica, strong: null!).WriteAsync(key, RequestOptions.Default, reading).AsTask().Wait();
        return replies;
    }

    public static string Send(this KeyState key, string commands) => string.Concat(commands.Split(';')
        .Select(line => new Request(InlineRequest.Split(Encoding.UTF8.GetBytes(line))))
        .Select(request => Encoding.Latin1.GetString(KeyCommand.ByName[request.Name].Apply(key, request).Bytes.Span)))
        .Replace("\r\n", " ", StringComparison.Ordinal).Trim();

    // A context is the version of the last read.
    private sealed class Replica(Owner owner, long skewMillis) : TimeProvider, IKeyValueStore, ILegacyRelay
    {
        private VersionVector? _read;

        public KvLimits Limits { get; } = new();

        public bool HasPeerWithoutStructures => false;

        public string Self => throw new NotSupportedException();

        public Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>>? Handler { get; set; }

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(owner.Now + skewMillis);

        public ValueTask<KvResult<EntrySnapshot>> GetAsync(EntryKey key, RequestOptions? options, CancellationToken cancellationToken)
        {
            _read = owner.Set.Seen;
            Sibling[] found = StructuredValue.Read(owner.Set, owner.Now + skewMillis) is { ExpiresAtMillis: var end } value
                ? [new("", value.Payload, value.ContentType, null, end == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(end))]
                : [];
            return new(new EntrySnapshot(found, _read.IsEmpty ? null : new(new byte[1]), null));
        }

        public ValueTask<KvResult<WriteReceipt>> PutAsync(EntryKey key, PutRequest put, RequestOptions? options, CancellationToken cancellationToken) =>
            new(owner.Write(put, put.Context is null ? null : _read).Refusal is { } refusal ? refusal : new WriteReceipt(null, null, 1, null));

        public ValueTask<KvResult<WriteReceipt>> DeleteAsync(
            EntryKey key, CausalContext? context, RequestOptions? options, CancellationToken cancellationToken)
        {
            owner.Delete(context is null ? owner.Set.Seen : _read!);
            return new(new WriteReceipt(null, null, 0, null));
        }

        public IEnumerable<string> ReachableMembersAt(ulong token) => throw new NotSupportedException();

        public void Avoid(string node) => throw new NotSupportedException();

        public Task<KvResult<byte[]>> CallAsync(string node, ReadOnlyMemory<byte> request, TimeSpan timeout) => throw new NotSupportedException();
    }
}
