using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Unicode;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using Medallion.Threading;

namespace AkkaKv.Locks;

/// <summary>The locks of a strong bucket, for programs that use the DistributedLock library.</summary>
/// <remarks>An acquisition throws an <see cref="AkkaKvException"/> if the cluster is still unavailable when its time is over.</remarks>
/// <param name="bucket">Holds the locks.</param>
/// <param name="options">Null for the defaults. The timeout of each call replaces <see cref="LockOptions.Wait"/>.</param>
public sealed class AkkaKvLockProvider(IStrongBucket bucket, LockOptions? options = null) : IDistributedLockProvider
{
    // Fixed, and not the cluster's limit, so that all processes choose the same name.
    private const int NameBytesMax = 1024;

    /// <summary>A lock whose handles are <see cref="AkkaKvLockHandle"/>s. It is not reentrant.</summary>
    /// <param name="name">Any text. One that cannot be a key is replaced by its hash.</param>
    public IDistributedLock CreateLock(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        OperationStatus encoded = Utf8.FromUtf16(name, stackalloc byte[NameBytesMax], out _, out int bytes, replaceInvalidSequences: false);
        string key = encoded == OperationStatus.Done && bytes > 0
            ? name
            : "#" + Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes(name.AsSpan())));
        return new NamedLock(bucket, key, options ?? new LockOptions());
    }

    private sealed class NamedLock(IStrongBucket bucket, string name, LockOptions options) : IDistributedLock
    {
        public string Name => name;

        public async ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(timeout, Timeout.InfiniteTimeSpan);
            LockOptions timed = options with { Wait = timeout == Timeout.InfiniteTimeSpan ? null : timeout };
            KvResult<HeldLock> result = await bucket.LockAsync(name, timed, cancellationToken).ConfigureAwait(false);
            return result.Error?.Code == KvErrorCode.PreconditionFailed
                ? null
                : new AkkaKvLockHandle(result.Value) { Finalizer = new LockFinalizer(result.Value) };
        }

        public async ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
            await TryAcquireAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"The lock '{name}' was still taken after {timeout}.");

        // On the thread pool, so that no continuation needs the context that the caller blocks.
        public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
            Task.Run(() => TryAcquireAsync(timeout, cancellationToken).AsTask(), cancellationToken).GetAwaiter().GetResult();

        public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
            Task.Run(() => AcquireAsync(timeout, cancellationToken).AsTask(), cancellationToken).GetAwaiter().GetResult();
    }
}

/// <summary>Releases the lock of a handle that was collected, as the library's own providers do. Its renewals would never end.</summary>
internal sealed class LockFinalizer(HeldLock held)
{
    [SuppressMessage("Design", "MA0055", Justification = "Only a finalizer learns that a handle was abandoned.")]
    ~LockFinalizer()
    {
        if (held.IsHeld)
            _ = Task.Run(held.ReleaseAsync, CancellationToken.None);
    }
}

/// <summary>A held lock. Disposing it releases the lock, and so does the garbage collection of a provider's handle.</summary>
public sealed class AkkaKvLockHandle(HeldLock held) : IDistributedSynchronizationHandle
{
    internal LockFinalizer? Finalizer { get; init; }

    /// <inheritdoc cref="HeldLock.FencingToken"/>
    public long FencingToken => held.FencingToken;

    /// <inheritdoc cref="HeldLock.Lost"/>
    public CancellationToken HandleLostToken => held.Lost;

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        GC.KeepAlive(Finalizer);
        return held.DisposeAsync();
    }

    /// <inheritdoc/>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
