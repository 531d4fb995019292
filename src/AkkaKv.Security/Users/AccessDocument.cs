using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaKv.Api.Security;

namespace AkkaKv.Security.Users;

/// <summary>All users, roles, tokens and revocations: the value of one strong key, and each node's copy of it. See ADR 62.</summary>
/// <param name="Format">The version of the JSON.</param>
/// <param name="Id">Chosen when the document is created. Revisions of different ids cannot be compared.</param>
/// <param name="Revision">Grows by one with each change.</param>
/// <param name="IsSetUp">An administrator has credentials, so a node that starts logs no one-time token.</param>
/// <param name="Roles">The grants of the roles that are not built in.</param>
/// <param name="Tokens">Oldest first.</param>
/// <param name="Revoked">Serial numbers in the form of <see cref="SerialOf"/>.</param>
internal sealed record AccessDocument(
    int Format,
    string Id,
    long Revision,
    bool IsSetUp,
    ImmutableDictionary<string, User> Users,
    ImmutableDictionary<string, IReadOnlyList<string>> Roles,
    ImmutableList<Token> Tokens,
    ImmutableHashSet<string> Revoked)
{
    /// <summary>The name of the first user, and of its role.</summary>
    public const string Admin = "admin";

    private const int PresentFormat = 1;

    public static ImmutableDictionary<string, IReadOnlyList<string>> BuiltInRoles { get; } =
    [
        new(Admin, [Grant.All.ToString()]),
        new("operator", ["operator"]),
        new("readwrite", ["read,write,delete,ids"]),
        new("readonly", ["read"]),
    ];

    [JsonIgnore]
    public ImmutableDictionary<string, IReadOnlyList<string>> AllRoles => Roles.SetItems(BuiltInRoles);

    public static AccessDocument Empty() =>
        new(PresentFormat, RandomNumberGenerator.GetHexString(16), Revision: 0, IsSetUp: false, [], [], [], []);

    /// <summary>Tools print a serial number in either case, and with or without colons and leading zeros.</summary>
    public static string SerialOf(string text) =>
        text.Replace(":", "", StringComparison.Ordinal).TrimStart('0').PadLeft(1, '0').ToUpperInvariant();

    /// <exception cref="JsonException">The bytes are damaged, or have a newer format.</exception>
    public static AccessDocument Decode(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize(json, DocumentJson.Default.AccessDocument) is { Format: PresentFormat } document
            ? document
            : throw new JsonException($"This release reads only format {PresentFormat}.");

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, DocumentJson.Default.AccessDocument);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(AccessDocument))]
internal sealed partial class DocumentJson : JsonSerializerContext;
