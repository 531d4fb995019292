using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.AspNetCore;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Riok.Mapperly.Abstractions;
using EventKind = AkkaKv.Grpc.V1.WatchResponse.Types.Kind;

namespace AkkaKv.Grpc;

/// <summary>Converts the results of the API to responses. Properties map by name, and a null leaves its field out.</summary>
[Mapper(AllowNullPropertyAssignment = false, RequiredMappingStrategy = RequiredMappingStrategy.Target)]
internal static partial class Responses
{
    public static partial V1.GetResponse Of(EntrySnapshot entry);

    [MapProperty(nameof(WriteReceipt.Siblings), "SiblingCount")]
    public static partial V1.WriteResponse Of(WriteReceipt receipt);

    [MapProperty(nameof(KeyEvent.IsIndeterminate), "Indeterminate")]
    [MapProperty(nameof(KeyEvent.IsBehind), "Behind")]
    public static partial V1.WatchResponse Of(KeyEvent one);

    public static partial V1.Bucket Of(BucketInfo info);

    public static partial V1.BucketResponse Of(BucketReceipt receipt);

    public static V1.GetResult ResultOf(KvResult<EntrySnapshot> read) =>
        read.Error is { } error ? new() { Error = Of(error) } : new() { Response = Of(read.Value) };

    public static V1.WriteResult ResultOf(KvResult<WriteReceipt> write) =>
        write.Error is { } error ? new() { Error = Of(error) } : new() { Response = Of(write.Value) };

    public static V1.ScanResponse Of(KeyList page) =>
        new() { Keys = { page.Keys.Select(Of) }, NextCursor = ListCursor.Of(page) ?? "" };

    public static V1.CountResponse Of(KeyCount count) =>
        new() { Keys = count.Counted, NextCursor = CursorText.Format(count.NextCursor) ?? "" };

    private static V1.Error Of(KvError error) => CallErrors.MessageOf(BatchWriter.ProblemOf(error));

    private static partial V1.Key Of(EntryKey key);

    [MapProperty(nameof(PartItem.IsOmitted), "Omitted")]
    private static partial V1.PartItem Of(PartItem item);

    [MapEnum(EnumMappingStrategy.ByName, FallbackValue = EventKind.Lost)]
    [MapperIgnoreTargetValue(EventKind.Unspecified)]
    private static partial EventKind Of(KeyEventKind kind);

    private static Timestamp Of(DateTimeOffset time) => time.ToTimestamp();

    private static Duration Of(TimeSpan time) => time.ToDuration();

    private static ByteString Of(CausalContext context) => BytesOf(context.Token);

    // The node never changes the bytes of a result, so they need no copy.
    private static ByteString BytesOf(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);
}
