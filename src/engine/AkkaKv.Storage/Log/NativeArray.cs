using System.Runtime.InteropServices;

namespace AkkaKv.Storage.Log;

/// <summary>A large temporary array outside the managed heap. It is not initialized, and a page takes memory once it is written.</summary>
/// <remarks>
/// The garbage collector derives its next threshold from what survives a collection, and remembers it for minutes. After a managed array
/// with one segment had survived, a restarted node gathered 190 MB of large objects before it collected any.
/// </remarks>
internal sealed unsafe class NativeArray<T>(int length) : IDisposable
    where T : unmanaged
{
    private void* _start = NativeMemory.Alloc((nuint)length, (nuint)sizeof(T));

    /// <summary>The elements, valid until <see cref="Dispose"/>; empty after it.</summary>
    public Span<T> Span => _start is null ? [] : new Span<T>(_start, length);

    public void Dispose()
    {
        NativeMemory.Free(_start);
        _start = null;
    }
}
