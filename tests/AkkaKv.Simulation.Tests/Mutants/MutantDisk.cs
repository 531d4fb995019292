using AkkaKv.Storage.Disk;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>A disk that passes every call on. Mutants override the calls that they change.</summary>
internal abstract class MutantDisk(IStoreDisk inner) : IStoreDisk
{
    public string Directory => Inner.Directory;

    public virtual long FreeBytes => Inner.FreeBytes;

    protected IStoreDisk Inner { get; } = inner;

    public IDisposable Lock() => Inner.Lock();

    public IReadOnlyList<string> List() => Inner.List();

    public virtual IStoreFile Create(string name) => Change(Inner.Create(name));

    public IStoreFile Open(string name) => Change(Inner.Open(name));

    public virtual void Delete(string name) => Inner.Delete(name);

    public bool TryShrink(string name, long length) => Inner.TryShrink(name, length);

    public virtual void Rename(string from, string to) => Inner.Rename(from, to);

    public virtual void SyncDirectory() => Inner.SyncDirectory();

    /// <summary>Puts a mutant in the place of a file.</summary>
    protected virtual IStoreFile Change(IStoreFile file) => file;
}

/// <summary>The same for a file.</summary>
internal abstract class MutantFile(IStoreFile inner) : IStoreFile
{
    public long Length => Inner.Length;

    protected IStoreFile Inner { get; } = inner;

    public virtual void WriteAt(long offset, ReadOnlySpan<byte> bytes) => Inner.WriteAt(offset, bytes);

    public virtual int ReadAt(long offset, Span<byte> buffer) => Inner.ReadAt(offset, buffer);

    public virtual void Sync() => Inner.Sync();

    public void Dispose() => Inner.Dispose();
}
