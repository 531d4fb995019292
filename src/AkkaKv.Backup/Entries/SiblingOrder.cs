using AkkaKv.Api;

namespace AkkaKv.Backup.Entries;

/// <summary>Notices when the copied values of a key change their order, so that a reader would choose another one.</summary>
/// <remarks>Values of one millisecond are ordered by their tags, which rise only while one node writes them.</remarks>
internal sealed class SiblingOrder
{
    private (DateTimeOffset? WrittenAt, string? Writer) _last;

    /// <returns>An error when the key must be written again.</returns>
    public KvError? Add(PutRequest value, WriteReceipt receipt)
    {
        // A structured value is always the last one.
        if (value.WrittenAt is null || value.ContentType == ContentTypes.Structured || receipt.Tag?.Split('-') is not [var writer, _])
            return null;
        bool isReversed = value.WrittenAt == _last.WrittenAt && string.CompareOrdinal(writer, _last.Writer) < 0;
        _last = (value.WrittenAt, writer);
        return isReversed ? new KvError(KvErrorCode.Busy, "Different nodes wrote its values, which changed their order.") : null;
    }
}
