using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Rdb;
using AkkaKv.Commands.Values;

namespace AkkaKv.Cli.Rdb;

/// <summary>Writes keys as a snapshot that Redis loads. It gets the earliest version that has all its encodings.</summary>
internal sealed class RdbExport
{
    /// <summary>Valkey 9.0 and 9.1 have one version of the format, but not the same streams.</summary>
    public const string Valkey90 = "valkey-9.0";

    private const int DefaultDatabases = 16;

    private readonly HashSet<string> _buckets = new(StringComparer.Ordinal);
    private readonly Stream _file;
    private readonly RdbOutput _output;
    private readonly RdbValueWriter _values;
    private readonly Action<string> _say;

    /// <param name="file">Empty. It must read and seek too.</param>
    /// <param name="version">The number of the newest format, or <see cref="Valkey90"/>; null for the newest of Redis.</param>
    public RdbExport(Stream file, string? version, Action<string> say)
    {
        (_file, _output, _say) = (file, new RdbOutput(file), say);
        _values = version == Valkey90
            ? new(_output, RdbVersion.Valkey9) { IsPadded = true }
            : new(_output, version is null ? RdbVersion.Redis88 : int.Parse(version));
        _output.Bytes(new byte[RdbFile.HeaderBytes]);
    }

    /// <summary>Writes the <see cref="RdbFile.ExportProperty"/>.</summary>
    public void Begin(ReadOnlySpan<byte> header)
    {
        _output.Byte((int)RdbOpcode.Property);
        _output.String(RdbFile.ExportProperty);
        _output.String(header);
    }

    /// <inheritdoc cref="ClusterValues.OfAsync"/>
    /// <returns>The numbers of written and of failed keys. A key that Redis clients do not see is neither.</returns>
    public async Task<(int Keys, int Failed)> AddAsync(
        EntryKey key, IReadOnlyList<Sibling> siblings, ValueSnapshot? large, CancellationToken cancellation)
    {
        (int database, long start) = (RedisDatabases.Buckets.TakeWhile(bucket => bucket != key.Bucket).Count(), _file.Position);
        if (database == RedisDatabases.Buckets.Count && siblings.Count > 0)
        {
            if (_buckets.Add(key.Bucket))
                _say($"akkakv: bucket '{key.Bucket}' is left out, because it is no database of Redis");
            return (0, 1);
        }

        try
        {
            if (await ClusterValues.OfAsync(siblings, large, cancellation) is not var (value, expiresAt))
                return default;

            // A scan mixes the buckets.
            _output.Bytes([(byte)RdbOpcode.Database, (byte)database]);
            if (expiresAt is { } end)
            {
                _output.Byte((int)RdbOpcode.ExpiryMillis);
                _output.Integer(end);
            }

            _values.Write(value, key.Name.ToArray());
            if (database >= DefaultDatabases && _buckets.Add(key.Bucket))
                _say($"warning: the file has database {database}, so Redis needs the setting 'databases {RedisDatabases.Buckets.Count}'");
            return (1, 0);
        }
        catch (RedisException refused)
        {
            _file.SetLength(start);
            _say($"akkakv: {key} is left out: {refused.AsAbort().Detail}");
            return (0, 1);
        }
    }

    public void Complete()
    {
        _output.Byte((int)RdbOpcode.End);
        _file.Position = 0;
        _output.Bytes(Encoding.ASCII.GetBytes($"{(_values.Version == RdbVersion.Valkey9 ? "VALKEY" : "REDIS0")}{_values.Version:D3}"));
        _file.Position = 0;
        (byte[] buffer, ulong sum) = (new byte[64 << 10], 0);
        while (_file.Read(buffer) is > 0 and var read)
            sum = Crc64.Of(buffer.AsSpan(0, read), sum);
        _output.Integer((long)sum);
        _say($"the file has RDB version {_values.Version}, for " + _values.Version switch
        {
            RdbVersion.Redis5 => "Redis from 5.0 and Valkey",
            RdbVersion.Redis7 => "Redis from 7.0 and Valkey. For an older Redis, add --rdb-version 9",
            RdbVersion.Redis74 => "Redis from 7.4. For Valkey add --rdb-version 80, and for an older Redis 10",
            RdbVersion.Redis88 => "Redis from 8.8. For Redis 7.4 to 8.6, add --rdb-version 12",
            _ => "Valkey from 9.0",
        });
        if (_values is { StreamsWithTwoForms: > 0 and var streams, Version: not RdbVersion.Redis88 })
        {
            _say($"warning: {streams} streams have a value whose length " + (_values.IsPadded
                ? "Redis from 8.8 and Valkey from 9.1 misread in this file. For those, use --rdb-version 14 or 80"
                : $"Valkey 9.0 misreads in this file. For that release, use --rdb-version {Valkey90}"));
        }
    }
}
