using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using AkkaKv.Commands.Protocol;
using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>The allocator of one interpreter. All memory of a script passes through it.</summary>
/// <param name="sharedBytes">What all interpreters of the node have beyond their <see cref="OwnBytes"/>.</param>
/// <param name="isLate">Whether the script's time has ended.</param>
/// <param name="onLargeString">Gets its bytes.</param>
internal sealed class LuaHeap(ScriptOptions options, StrongBox<long> sharedBytes, Func<bool> isLate, Action<long> onLargeString)
{
    /// <summary>An ordinary script needs less, so other scripts cannot make it fail.</summary>
    public const long OwnBytes = 2 << 20;

    private const int BlockOverheadBytes = 16;
    private const int LargeBlockBytes = 64 << 10;

    // After a refusal, Lua collects garbage and repeats the request. Only a refusal that remains stops the script.
    private (nint Block, nuint Size, bool IsShared)? _refused;

    public long Bytes { get; private set; }

    /// <summary>False while managed code calls Lua: a refusal would make Lua jump over managed frames, which .NET does not allow.</summary>
    public bool MayRefuse { get; set; }

    public RedisException? Refusal => _refused is { } refused ? ErrorOf(refused.IsShared) : null;

    public bool HasRoomFor(long more) => Bytes + more <= OwnBytes
        || (Bytes + more <= options.MemoryBytesMax && Volatile.Read(ref sharedBytes.Value) + more <= options.SharedBytesMax);

    public RedisException ErrorFor(long more) => ErrorOf(isShared: Bytes + more <= options.MemoryBytesMax);

    /// <summary>A lua_Alloc. For a new block, the old size is a type code.</summary>
    public unsafe nint Resize(nint block, nuint oldSize, nuint newSize)
    {
        long more = CostOf(newSize) - (block == 0 ? 0 : CostOf(oldSize));
        if (newSize == 0)
        {
            NativeMemory.Free((void*)block);
            Count(more);
            return 0;
        }

        // One instruction on a large string takes milliseconds, and the clock is otherwise read only after many instructions.
        if (more > 0 && MayRefuse && (!HasRoomFor(more) || (more > LargeBlockBytes && isLate())))
        {
            _refused ??= (block, newSize, Bytes + more <= options.MemoryBytesMax);
            return 0;
        }

        if (_refused is { } refused && (refused.Block, refused.Size) == (block, newSize))
            _refused = null;
        if (more > LargeBlockBytes && block == 0 && oldSize == (nuint)LuaType.String)
            onLargeString(more);
        Count(more);
        return (nint)NativeMemory.Realloc((void*)block, newSize);
    }

    private static long CostOf(nuint size) => size == 0 ? 0 : (long)Math.Min(size, uint.MaxValue) + BlockOverheadBytes;

    private void Count(long more)
    {
        long shared = Math.Max(Bytes + more, OwnBytes) - Math.Max(Bytes, OwnBytes);
        Bytes += more;
        if (shared != 0)
            Interlocked.Add(ref sharedBytes.Value, shared);
    }

    private RedisException ErrorOf(bool isShared) => isShared
        ? new RedisException($"BUSY The scripts of this node use their {options.SharedBytesMax} bytes of memory. Nothing was changed.")
        : RedisException.TooMuchWork($"the script needed more than {options.MemoryBytesMax} bytes of memory. Nothing was changed.");
}
