using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Security;
using AkkaKv.Api.Strong;
using AkkaKv.Api.Structures;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Ids;

namespace AkkaKv.Extensions.Tests.Released;

// Each has the members with which its interface was released, as the class of a user has. Never adapt one to a later change.
internal sealed class AccessControlWrapper(IAccessControl inner) : IAccessControl
{
    public AccessSummary Known => inner.Known;

    public bool RequiresLogin => inner.RequiresLogin;

    public void Audit(AuditEvent entry) => inner.Audit(entry);

    public KvResult<ILogin> Login(X509Certificate2 certificate, RequestSource source) => inner.Login(certificate, source);

    public ValueTask<KvResult<ILogin>> LoginAsync(string? user, string secret, RequestSource source, CancellationToken cancellationToken) =>
        inner.LoginAsync(user, secret, source, cancellationToken);
}

internal sealed class IdGeneratorWrapper(IIdGenerator inner) : IIdGenerator
{
    public ValueTask<long> NextAsync(CancellationToken cancellationToken = default) => inner.NextAsync(cancellationToken);
}

internal sealed class LoginWrapper(ILogin inner) : ILogin
{
    public Principal? Principal => inner.Principal;
}

[Obsolete("Like its interface.")]
internal sealed class NodeRelayWrapper(INodeRelay inner) : INodeRelay
{
    public Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>>? Handler { get => inner.Handler; set => inner.Handler = value; }

    public bool HasPeerWithoutStructures => inner.HasPeerWithoutStructures;

    public IReadOnlyList<string> ReachablePeers => inner.ReachablePeers;

    public string Self => inner.Self;

    public void Avoid(string node) => inner.Avoid(node);

    public Task<KvResult<byte[]>> CallAsync(string node, ReadOnlyMemory<byte> request, TimeSpan timeout) =>
        inner.CallAsync(node, request, timeout);

    public Task<bool> DeclineForwardsAsync(CancellationToken cancellationToken) => inner.DeclineForwardsAsync(cancellationToken);

    public IEnumerable<string> ReachableMembersAt(ulong token) => inner.ReachableMembersAt(token);
}

internal sealed class BucketWrapper<T>(IBucket<T> inner) : IBucket<T>
{
    public string Name => inner.Name;

    public ValueTask DeleteAsync(Entry<T> entry, CancellationToken cancellationToken = default) =>
        inner.DeleteAsync(entry, cancellationToken);

    public ValueTask DeleteAsync(string key, CancellationToken cancellationToken = default) => inner.DeleteAsync(key, cancellationToken);

    public ValueTask DeleteManyAsync(IEnumerable<string> keys, CancellationToken cancellationToken = default) =>
        inner.DeleteManyAsync(keys, cancellationToken);

    public ValueTask<T?> GetAsync(string key, CancellationToken cancellationToken = default) => inner.GetAsync(key, cancellationToken);

    public ValueTask<Entry<T>> GetEntryAsync(string key, CancellationToken cancellationToken = default) =>
        inner.GetEntryAsync(key, cancellationToken);

    public IAsyncEnumerable<Entry<T>> GetManyAsync(IEnumerable<string> keys, CancellationToken cancellationToken = default) =>
        inner.GetManyAsync(keys, cancellationToken);

    public IAsyncEnumerable<string> KeysAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        inner.KeysAsync(prefix, cancellationToken);

    public ValueTask PutAsync(Entry<T> entry, T value, CancellationToken cancellationToken = default) =>
        inner.PutAsync(entry, value, cancellationToken);

    public ValueTask PutAsync(string key, T value, CancellationToken cancellationToken = default) =>
        inner.PutAsync(key, value, cancellationToken);

    public ValueTask PutAsync(string key, T value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        inner.PutAsync(key, value, timeToLive, cancellationToken);

    public ValueTask PutManyAsync(IEnumerable<KeyValuePair<string, T>> values, CancellationToken cancellationToken = default) =>
        inner.PutManyAsync(values, cancellationToken);

    public IAsyncEnumerable<Entry<T>> ScanAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        inner.ScanAsync(prefix, cancellationToken);

    public ValueTask<T> UpdateAsync(string key, Func<T?, T> update, CancellationToken cancellationToken = default) =>
        inner.UpdateAsync(key, update, cancellationToken);

    public IAsyncEnumerable<BucketChange<T>> WatchAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        inner.WatchAsync(prefix, cancellationToken);
}

internal sealed class ConflictResolverWrapper<T>(IConflictResolver<T> inner) : IConflictResolver<T>
{
    public T Resolve(IReadOnlyList<Sibling<T>> siblings) => inner.Resolve(siblings);
}

internal sealed class ValueSerializerWrapper<T>(IValueSerializer<T> inner) : IValueSerializer<T>
{
    public string ContentType => inner.ContentType;

    public T Deserialize(ReadOnlyMemory<byte> bytes) => inner.Deserialize(bytes);

    public ReadOnlyMemory<byte> Serialize(T value) => inner.Serialize(value);
}

internal sealed class StrongBucketWrapper(IStrongBucket inner) : IStrongBucket
{
    public ValueTask<KvResult<StrongResult>> CreateAsync(
        string key, ReadOnlyMemory<byte> value, string? id = null, CancellationToken cancellationToken = default) =>
        inner.CreateAsync(key, value, id, cancellationToken);

    public ValueTask<KvResult<StrongResult>> DeleteAsync(
        string key, long? ifVersion = default, string? id = null, CancellationToken cancellationToken = default) =>
        inner.DeleteAsync(key, ifVersion, id, cancellationToken);

    public ValueTask<KvResult<StrongResult>> ExecuteAsync(
        IReadOnlyList<StrongStep> steps, string? id = null, CancellationToken cancellationToken = default) =>
        inner.ExecuteAsync(steps, id, cancellationToken);

    public ValueTask<KvResult<StepResult>> GetAsync(string key, CancellationToken cancellationToken = default) =>
        inner.GetAsync(key, cancellationToken);

    public ValueTask<KvResult<HeldLock>> LockAsync(
        string name, LockOptions? options = null, CancellationToken cancellationToken = default) =>
        inner.LockAsync(name, options, cancellationToken);

    public ValueTask<KvResult<StrongResult>> PutAsync(
        string key, ReadOnlyMemory<byte> value, long? ifVersion = default, string? id = null, CancellationToken cancellationToken = default) =>
        inner.PutAsync(key, value, ifVersion, id, cancellationToken);

    public ValueTask<KvResult<StrongResult>> UpdateAsync(
        string key, Update update, long? ifVersion = default, CancellationToken cancellationToken = default) =>
        inner.UpdateAsync(key, update, ifVersion, cancellationToken);
}

internal sealed class KvKeyRequestWrapper(IKvKeyRequest inner) : IKvKeyRequest
{
    public EntryKey Key => inner.Key;
}

internal sealed class KvWriteRequestWrapper(IKvWriteRequest inner) : IKvWriteRequest
{
    public string? CorrelationId => inner.CorrelationId;

    public EntryKey Key => inner.Key;

    public IKvCorrelated WithCorrelationId(string? id) => inner.WithCorrelationId(id);
}

internal sealed class IdMarkWrapper(IIdMark inner) : IIdMark
{
    public SnowflakeMark? Read() => inner.Read();

    public void Write(SnowflakeMark mark) => inner.Write(mark);
}
