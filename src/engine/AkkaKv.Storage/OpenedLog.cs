using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Identity;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>The result of a successful open.</summary>
internal sealed record OpenedLog(
    IDisposable Held,
    IStoreDisk Disk,
    ManifestFile Manifest,
    LogEngine Engine,
    StoreIdentity Identity,
    SessionRecord Session,
    LoopIndex[] Indexes,
    FactTable Facts,
    ulong DotsInUse,
    long CutBytes)
{
    public required TimeMarks Marks { get; init; }

    /// <inheritdoc cref="Core.Kernel.StoreReserveDotsResponse.Session"/>
    public ulong SinceCrash { get; init; }

    /// <summary>Null without encryption.</summary>
    public StoreEncryption? Encryption { get; init; }
}
