using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaKv.Api.Security;

namespace AkkaKv.Security.Users;

/// <summary>All users, roles, tokens and revocations: the value of one strong key, and each node's copy of it. See ADR 62.</summary>
/// <param name="Format">The version of the JSON.</param>
/// <param name="Cluster">The id of its cluster.</param>
/// <param name="Id">Chosen when the document is created; a later one is larger.</param>
/// <param name="Revision">Grows by one with each change.</param>
/// <param name="IsSetUp">An administrator has credentials, so a node that starts makes no one-time token.</param>
/// <param name="Roles">The grants of the roles that are not built in.</param>
/// <param name="Tokens">Oldest first.</param>
/// <param name="Revoked">Serial numbers in the form of <see cref="SerialOf"/>, and the <see cref="UserRemovals"/>.</param>
internal sealed record AccessDocument(
    int Format,
    string Cluster,
    Guid Id,
    long Revision,
    bool IsSetUp,
    ImmutableDictionary<string, User> Users,
    ImmutableDictionary<string, IReadOnlyList<string>> Roles,
    ImmutableList<Token> Tokens,
    ImmutableHashSet<string> Revoked)
{
    /// <summary>The name of the first user, and of its role.</summary>
    public const string Admin = "admin";

    /// <summary>The format of a document with <see cref="RestoredFrom"/>. Older releases refuse it.</summary>
    public const int RestoredFormat = 2;

    private const int FirstFormat = 1;

    /// <summary>The cluster whose users this document has taken from a backup; null if it has taken none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RestoredFrom { get; init; }

    public static ImmutableDictionary<string, IReadOnlyList<string>> BuiltInRoles { get; } =
    [
        new(Admin, [Grant.All.ToString()]),
        new("operator", ["operator"]),
        new("readwrite", ["read,write,delete,ids"]),
        new("readonly", ["read"]),
    ];

    [JsonIgnore]
    public ImmutableDictionary<string, IReadOnlyList<string>> AllRoles => Roles.SetItems(BuiltInRoles);

    public static AccessDocument Empty(string cluster, DateTimeOffset now) =>
        new(FirstFormat, cluster, Guid.CreateVersion7(now), Revision: 0, IsSetUp: false, [], [], [], []);

    /// <summary>Tools print a serial number in either case, and with or without colons and leading zeros.</summary>
    public static string SerialOf(string text) =>
        text.Replace(":", "", StringComparison.Ordinal).TrimStart('0').PadLeft(1, '0').ToUpperInvariant();

    /// <exception cref="JsonException">The bytes are damaged, or have a newer format.</exception>
    public static AccessDocument Decode(ReadOnlySpan<byte> json)
    {
        try
        {
            if (JsonSerializer.Deserialize(json, DocumentJson.Default.AccessDocument) is { Format: FirstFormat or RestoredFormat } read)
                return read;
        }
        catch (JsonException) when (JsonSerializer.Deserialize(json, DocumentJson.Default.DocumentFormat) is { Format: > RestoredFormat })
        {
            // The unknown fields of a newer format are not damage.
        }

        throw new JsonException($"This release reads only formats {FirstFormat} and {RestoredFormat}.");
    }

    /// <summary>A cluster gets a second document only when empty nodes find none. The first one has its users.</summary>
    public bool Supersedes(AccessDocument? other) => other is null || (Id == other.Id ? Revision > other.Revision : Id < other.Id);

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, DocumentJson.Default.AccessDocument);
}

/// <summary>The field that all formats have.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
internal sealed record DocumentFormat(int Format);

// An unknown field would be lost at the next change, so a new field needs a new format.
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow, AllowDuplicateProperties = false)]
[JsonSerializable(typeof(AccessDocument))]
[JsonSerializable(typeof(DocumentFormat))]
internal sealed partial class DocumentJson : JsonSerializerContext;
