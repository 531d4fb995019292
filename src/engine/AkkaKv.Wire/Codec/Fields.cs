using AkkaKv.Api.Spelling;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Versions;
using Google.Protobuf;
using Google.Protobuf.Collections;

namespace AkkaKv.Wire.Codec;

/// <summary>The parts that several messages share. Reading trusts nothing: each field has its bound.</summary>
internal static class Fields
{
    /// <summary>Longest name of a node.</summary>
    private const int NodeCharsMax = 255;

    /// <summary>Wraps without a copy: messages are immutable, and the body is written before the call returns.</summary>
    [Converts]
    public static ByteString Opaque(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    [Converts]
    public static ReadOnlyMemory<byte> MemoryOf(ByteString bytes) => bytes.Memory;

    [Converts]
    public static string ToProto(NodeId node) => node.Name;

    [Converts]
    public static NodeId NodeOf(string name) => new(NodeNameOf(name));

    [Converts]
    public static V1.Address ToProto(Address address, NodeId sender) => new()
    {
        Node = address.Node == sender ? "" : address.Node.Name,
        Role = (uint)address.Role,
        Number = address.Number,
    };

    [Converts]
    public static Address FromProto(V1.Address? address, NodeId sender)
    {
        Require(address is not null, "a request carries the address for its reply", "none");
        NodeId node = address.Node.Length == 0 ? sender : NodeOf(address.Node);
        return new Address(node, RoleOf(address.Role), address.Number);
    }

    public static string NodeNameOf(string name)
    {
        Require(StrictText.IsName(name), "a node's name is UTF-8 without control characters; characters", name.Length);
        return TextOf(name, NodeCharsMax, "a node's name has at most 255 characters");
    }

    // Roles of a newer version pass: the host drops a message to an address that it does not have.
    public static ActorRole RoleOf(uint role)
    {
        Require(role is > 0 and <= byte.MaxValue, "a role is 1 to 255", role);
        return (ActorRole)role;
    }

    [Converts]
    public static ByteString ToProto(StoreKey key) => Opaque(key.Bytes);

    [Converts]
    public static StoreKey KeyOf(ByteString bytes) => KeyOf(bytes.Memory);

    public static StoreKey KeyOf(ReadOnlyMemory<byte> bytes)
    {
        bool isKey = StoreKey.TryRead(bytes, out StoreKey? key);
        Require(isKey && key is not null, "a key has a bucket of 1 to 64 and a name of up to 16384 bytes; total bytes", bytes.Length);
        return key;
    }

    public static void AddVector(VersionVector vector, RepeatedField<V1.Dot> output)
    {
        foreach (Dot dot in vector.Newest)
            output.Add(new V1.Dot { Actor = dot.Writer, Counter = dot.Counter });
    }

    public static VersionVector VectorOf(RepeatedField<V1.Dot> dots)
    {
        Require(dots.Count <= VersionVector.WritersMax, "a version vector has at most 1024 writers", dots.Count);
        var newest = new Dot[dots.Count];
        for (int i = 0; i < newest.Length; i++)
            newest[i] = new Dot(dots[i].Actor, dots[i].Counter);
        return VectorOf(newest);
    }

    public static VersionVector VectorOf(ReadOnlySpan<Dot> newest)
    {
        for (int i = 0; i < newest.Length; i++)
        {
            Require(newest[i].Counter > 0, "a counter starts at 1", newest[i]);
            Require(i == 0 || newest[i - 1].Writer < newest[i].Writer, "the writers of a vector strictly increase", newest[i]);
        }

        return VersionVector.Of(newest);
    }

    [Converts]
    public static long ToProto(TimeSpan time) => time.Ticks;

    [Converts]
    public static TimeSpan DurationOf(long ticks) => new(ticks);

    /// <summary>A monotonic clock, far from an overflow.</summary>
    public static TimeSpan TimeOf(long ticks)
    {
        Fields.Require(ticks is >= 0 and < 1L << 60, "a monotonic clock is 0 to 2^60 ticks", ticks);
        return new TimeSpan(ticks);
    }

    [Checks("Epoch")]
    public static long EpochOf(long epoch)
    {
        Require(epoch is >= 0 and <= ConfigurationRules.EpochMax, "the epoch of a ring is 0 to 2^48", epoch);
        return epoch;
    }

    [Checks("Bytes", "ObjectBytes", "ObjectBytesMax")]
    public static long BytesOf(long bytes)
    {
        Require(bytes >= 0, "a number of bytes is 0 or more", bytes);
        return bytes;
    }

    public static int IntOf(uint number, int min, int max, string what)
    {
        Require(number >= (uint)min && number <= (uint)max, what, number);
        return (int)number;
    }

    /// <summary>For a limit or a position, which means the same above 31 bits.</summary>
    public static uint Saturated(uint number) => Math.Min(number, int.MaxValue);

    public static string TextOf(string text, int charsMax, string what)
    {
        Require(text.Length <= charsMax, what, text.Length);
        return text;
    }

    public static void Require<TFact>([System.Diagnostics.CodeAnalysis.DoesNotReturnIf(false)] bool condition, string rule, TFact found)
    {
        if (!condition)
            throw Malformed(rule, found);
    }

    private static WireFormatException Malformed<TFact>(string rule, TFact found) =>
        new($"A message from a peer is malformed: {rule}; found {found}.");
}
