using System.Globalization;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Shell;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Rdb;
using AkkaKv.Commands.Values;

namespace AkkaKv.Cli.Rdb;

/// <summary>A value with the expiry of its key.</summary>
/// <param name="ExpiresAt">Unix milliseconds; null for never.</param>
internal sealed record TimedValue(RdbValue Value, long? ExpiresAt);

/// <summary>Reads the keys of a snapshot of Redis or Valkey, or of several joined ones, in one pass.</summary>
/// <param name="warn">Receives a sentence for each thing beside the keys that AkkaKv has no place for.</param>
internal sealed class RdbFile(Stream stream, Action<string> warn)
{
    public const int HeaderBytes = 9;

    private const int FirstVersionWithChecksum = 5;

    private readonly RdbInput _input = new(stream);
    private readonly HashSet<string> _warnings = new(StringComparer.Ordinal);

    public long Position => _input.Position;

    /// <summary>The name of the key whose value it is reading; null between keys.</summary>
    public byte[]? OpenKey { get; private set; }

    /// <summary>The snapshots that it has begun.</summary>
    public int Snapshots { get; private set; }

    /// <summary>A warning has named data of the user that no key has.</summary>
    public bool HasLeftData { get; private set; }

    /// <summary>It may be the base of append-only files, because those have no later writes.</summary>
    public bool AllowsBase { get; init; }

    /// <summary>Receives the value of <see cref="ExportProperty"/>, before the keys of its snapshot.</summary>
    public Action<byte[]>? OnExport { get; init; }

    /// <summary>The property in which an export has the first line of its JSON form. Redis ignores it.</summary>
    public static ReadOnlySpan<byte> ExportProperty => "akkakv-export"u8;

    public static bool Begins(ReadOnlySpan<byte> start) => start.StartsWith("REDIS"u8) || start.StartsWith("VALKEY"u8);

    /// <summary>The members of a key can be read until the next key is requested.</summary>
    /// <exception cref="RdbException">The file is truncated or damaged. A wrong checksum shows only after the last key.</exception>
    public IEnumerable<(ulong Database, byte[] Name, TimedValue Value)> Keys()
    {
        for (byte[]? header = _input.Bytes(HeaderBytes); header is not null; header = NextHeader())
        {
            Snapshots++;
            foreach (var key in KeysOfSnapshot(VersionOf(header)))
                yield return key;
        }
    }

    private IEnumerable<(ulong Database, byte[] Name, TimedValue Value)> KeysOfSnapshot(int version)
    {
        (var values, ulong database, long? expiresAt) = (new RdbValueReader(_input, version), 0, null);
        while ((RdbOpcode)_input.Byte() is not RdbOpcode.End and var code)
        {
            if (code == RdbOpcode.Database)
            {
                database = _input.Number();
            }
            else if (code is RdbOpcode.ExpiryMillis or RdbOpcode.ExpirySeconds)
            {
                expiresAt = RdbValueReader.ExpiryOf(code == RdbOpcode.ExpiryMillis ? _input.Integer(8) : 1000 * _input.Integer(4));
            }
            else if (!TrySkip(code, values, isValkey: version >= RdbVersion.Valkey9))
            {
                byte[] name = OpenKey = _input.String();
                RdbValue value = values.Read((RdbType)code);
                using var members = ((value as RdbValue.Items)?.Members ?? []).GetEnumerator();
                value = value is RdbValue.Items items ? items with { Members = Remaining(members) } : value;
                yield return (database, name, new TimedValue(value, expiresAt));
                Skip(members);
                (expiresAt, OpenKey) = (null, null);
            }
        }

        // A server with "rdbchecksum no" writes zeros.
        ulong sum = _input.Checksum;
        if (version >= FirstVersionWithChecksum && (ulong)_input.Integer(8) is not 0 and var stated && stated != sum)
            throw _input.Damaged("its checksum is wrong");
    }

    /// <summary>The items that an enumerator has left. Stopping early does not end it.</summary>
    public static IEnumerable<T> Remaining<T>(IEnumerator<T> items)
    {
        while (items.MoveNext())
            yield return items.Current;
    }

    private static void Skip(IEnumerator<Member> members)
    {
        try
        {
            _ = Remaining(members).LongCount();
        }
        catch (RdbException fault) when (fault.IsWithinValue)
        {
            // It concerns only a caller that reads this value.
        }
    }

    private int VersionOf(byte[] header) =>
        Begins(header) && int.TryParse(header.AsSpan(^3), NumberStyles.None, CultureInfo.InvariantCulture, out int version)
            ? version
            : throw _input.Damaged("it has no version");

    private byte[]? NextHeader()
    {
        (long padding, byte[]? header, long others) = RdbBoundary.Read(stream);
        if (others > 0)
            Leave($"the last {others} bytes, from byte {Position + padding} on, are left out, because they are no snapshot");
        if (header is not null)
            _input.BeginFile(header, Position + padding);
        return header;
    }

    private void CheckProperty(byte[] name, byte[] value)
    {
        if (name.AsSpan().SequenceEqual("aof-base"u8) && value is [(byte)'1'] && !AllowsBase)
            throw new UsageException($"this snapshot is the base of append-only files, and lacks their writes. {AppendOnlyFiles.Remedy}");
        if (name.AsSpan().SequenceEqual(ExportProperty))
            OnExport?.Invoke(value);
    }

    private bool TrySkip(RdbOpcode code, RdbValueReader values, bool isValkey)
    {
        switch (code)
        {
            case RdbOpcode.Property: CheckProperty(_input.String(), _input.String()); break;
            case RdbOpcode.Sizes: _ = (_input.Number(), _input.Number()); break;
            case RdbOpcode.SlotSizes: _ = (_input.Number(), _input.Number(), _input.Number()); break;
            case RdbOpcode.IdleTime or RdbOpcode.EnterpriseRecency: _input.Number(); break;
            case RdbOpcode.Frequency: _input.Byte(); break;
            case RdbOpcode.NoEviction when !isValkey: break;
            case RdbOpcode.Template when !isValkey: values.ReadTemplate(); break;

            // A module writes this even if no program uses it, and Redis 8 comes with several.
            case RdbOpcode.ModuleData: Warn($"the data of the module type {values.SkipModule()} is left out"); break;
            case RdbOpcode.Functions:
                byte[] firstLine = [.. _input.String().TakeWhile(static letter => letter != '\n').Take(100)];
                Leave($"the functions '{VisibleText.Of(firstLine)}' are left out. AkkaKv has only scripts");
                break;
            case RdbOpcode.ModuleMetadata when isValkey:
                throw new RdbException("it was saved while Valkey imported slots, so it has only some of their keys");
            case RdbOpcode.ModuleMetadata:
                foreach (long _ in _input.Each(() => _input.Integer(4)))
                    values.SkipModuleParts();
                Leave("the metadata that modules have attached to keys is left out");
                break;
            default: return false;
        }

        return true;
    }

    private void Leave(string text)
    {
        HasLeftData = true;
        Warn(text);
    }

    private void Warn(string text)
    {
        if (_warnings.Add(text))
            warn(text);
    }
}
