using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Folders;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Export;

/// <summary>A line of an export that is no key. By the first and the last one, an import notices that the file was cut.</summary>
internal sealed record ExportFrame(ExportHeader? Export = null, ExportEnd? End = null, ExportedFence? Fence = null)
{
    /// <returns>Null for any other line.</returns>
    /// <exception cref="JsonException">The line is damaged, or has another version.</exception>
    public static ExportFrame? Read(ReadOnlySpan<byte> line)
    {
        var start = new Utf8JsonReader(line);
        if (!start.Read() || !start.Read() || start.TokenType != JsonTokenType.PropertyName
            || !(start.ValueSpan.SequenceEqual("export"u8) || start.ValueSpan.SequenceEqual("end"u8)
                || start.ValueSpan.SequenceEqual("fence"u8)))
            return null;
        return JsonSerializer.Deserialize<ExportFrame>(line, ExportedEntry.Json)
            is (({ Version: ExportHeader.Plain or ExportHeader.WithFences }, null, null)
                or (null, not null, null) or (null, null, not null)) and var frame
            ? frame
            : throw new JsonException($"This release reads exports of version {ExportHeader.WithFences} and earlier.");
    }

    /// <summary>Reads the first line that an RDB export has as a property.</summary>
    /// <exception cref="UsageException">It is damaged, or has another version.</exception>
    public static ExportFrame OfProperty(byte[] line)
    {
        try
        {
            return Read(line) ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw new UsageException("the RDB file is damaged, or a newer release of AkkaKv wrote it. Import it with that release");
        }
    }
}

/// <summary>What an export says about its origin.</summary>
/// <param name="Cluster">The id. An import into another cluster makes the numbers jump.</param>
/// <param name="Instant">The keys are of one instant.</param>
/// <param name="Floors">The highest numbers of the cluster; null when the keys were read in turn.</param>
internal sealed record ExportHeader(int Version, string Cluster, DateTimeOffset Time, bool Instant, SavedNumbers? Floors = null)
{
    /// <summary>Version 1 had only the lines of keys.</summary>
    public const int Plain = 2;

    /// <summary>Only for an export that has an <see cref="ExportedFence"/>, because earlier releases refuse it.</summary>
    public const int WithFences = 3;
}

/// <summary>A deleted strong key that still refuses writes with a lower fencing token.</summary>
internal sealed record ExportedFence(string Bucket, long Token, string? Key = null, byte[]? KeyBase64 = null)
{
    public static ExportedFence Of(KeyValues absent)
    {
        (string? text, byte[]? bytes) = JsonBytes.Write(absent.Key.Name.Span);
        return new ExportedFence(absent.Key.Bucket, absent.FencingToken, text, bytes);
    }

    /// <exception cref="JsonException">It has no valid key or token.</exception>
    public KeyValues ToEntry() => StrongNames.IsStrong(Bucket) && Token > 0
        ? new KeyValues(new EntryKey(Bucket, JsonBytes.Read("key", Key, KeyBase64)), []) { FencingToken = Token }
        : throw new JsonException("A fence must have a strong bucket, and a token above 0.");
}

/// <param name="Keys">Those in the file.</param>
/// <param name="Failed">Those that the export has left out.</param>
internal sealed record ExportEnd(long Keys, long Failed = 0);
